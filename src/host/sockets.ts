import { isIPv4 } from 'node:net'

/**
 * A listening socket as /proc/net/tcp or tcp6 writes it (proc(5): address in host byte order, all in hex). For an IPv6
 * address only the port counts, on any address of the host.
 */
export function listenerText(address: string, port: number): string {
  const hex = (number: number, digits: number) => number.toString(16).toUpperCase().padStart(digits, '0')
  if (!isIPv4(address)) return `:${hex(port, 4)} ${'0'.repeat(32)}:0000 0A `
  const bytes = address.split('.').map((byte) => hex(Number(byte), 2))
  return ` ${bytes.reverse().join('')}:${hex(port, 4)} 00000000:0000 0A `
}

/** The other way: `0100007F:1CA3` is 127.0.0.1 and 7331. The host `*` is every address. */
export function socketOf(hex: string): { readonly host: string; readonly port: number } | undefined {
  const [, address = '', digits = ''] = /^((?:[0-9A-F]{8}){1,4}):([0-9A-F]{4})$/.exec(hex) ?? []
  if (address.length !== 8 && address.length !== 32) return undefined
  const bytes = (address.match(/.{8}/g) ?? []).flatMap((word) => (word.match(/../g) ?? []).reverse())
  const port = Number.parseInt(digits, 16)
  if (bytes.every((byte) => byte === '00')) return { host: '*', port }
  if (bytes.length === 4 || bytes.slice(0, 12).join('') === '00000000000000000000FFFF') {
    const numbers = bytes.slice(-4).map((byte) => Number.parseInt(byte, 16))
    return { host: numbers.join('.'), port }
  }
  const groups = bytes.join('').match(/.{4}/g) ?? []
  return { host: new URL(`http://[${groups.join(':')}]/`).hostname.slice(1, -1), port }
}
