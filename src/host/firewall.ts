import { isIP } from 'node:net'
import type { NodeSpec } from '../runbook/node-spec.ts'

type Named = Pick<NodeSpec, 'name' | 'address'>

/** Continues a cure with the commands that open these ports of a host. Empty for a host name, because ufw takes only IP addresses. */
export function withUfw(to: Named, ports: readonly number[], from: readonly Named[]): string {
  if (from.some(({ address }) => isIP(address) === 0)) return ''
  const list = [...new Set(ports)].join(',')
  const rules = from.map(({ address }) => `ufw allow proto tcp from ${address} to any port ${list}`)
  return `; with ufw, on ${to.name}: ${rules.join(' && ')}`
}
