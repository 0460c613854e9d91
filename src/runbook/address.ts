import { isIPv6 } from 'node:net'
import { withoutBrackets } from '../base/host-port.ts'

export { hostPort } from '../base/host-port.ts'

/** An address for other hosts, with a canonical form for comparing. */
export interface Address {
  /** As in the runbook, without the brackets of an IPv6 address. */
  readonly host: string
  /** Lower case, shortest IPv6 form; only for comparing. */
  readonly canonical: string
}

export type AddressProblem = 'empty' | 'unspecified' | 'malformed'

const hostname =
  /^(?=.{1,253}$)([a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?\.?$/i
const ipv4 = /^(0|[1-9]\d{0,2})(\.(0|[1-9]\d{0,2})){3}$/

/**
 * Reads a concrete IPv4 address, IPv6 address or host name. The node refuses 0.0.0.0, `::` and an empty host for Raft
 * (`local bind address is not advertisable`, node.md: Raft address), so these are errors of their own.
 */
export function parseAddress(text: string): Address | AddressProblem {
  const host = text.startsWith('[') && text.endsWith(']') ? text.slice(1, -1) : text
  if (host.trim() === '') return 'empty'
  if (host === '*') return 'unspecified'
  if (host.includes(':')) return host === withoutBrackets(text) ? ipv6Address(host) : 'malformed'
  return namedOrIpv4(host)
}

function ipv6Address(host: string): Address | AddressProblem {
  if (!isIPv6(host) || host.includes('%')) return 'malformed'
  const canonical = new URL(`http://[${host}]/`).hostname.slice(1, -1)
  const mapped = canonical === '::' || canonical === '::ffff:0:0'
  return mapped ? 'unspecified' : { host, canonical }
}

function namedOrIpv4(host: string): Address | AddressProblem {
  // A resolver takes a name that ends in a number, such as `0`, `10.1` or `0x7f.1`, for an address, but nobody means
  // one.
  if (/(^|\.)(\d+|0x[\da-f]*)\.?$/i.test(host)) {
    if (/^[0.]+$/.test(host)) return 'unspecified'
    const plain = ipv4.test(host) && host.split('.').every((part) => Number(part) <= 255)
    return plain ? { host, canonical: host } : 'malformed'
  }
  if (!hostname.test(host)) return 'malformed'
  return { host, canonical: host.toLowerCase().replace(/\.$/, '') }
}
