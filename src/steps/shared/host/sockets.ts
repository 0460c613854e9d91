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
