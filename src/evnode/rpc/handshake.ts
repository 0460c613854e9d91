import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'

export const handshakeMs = 5_000

/** When a server's certificate ends, in epoch ms. Nothing is sent over this connection, so the certificate need not be valid. */
export function endInHandshake(socket: Duplex, host: string): Promise<number | null> {
  const tls = connect({
    socket,
    rejectUnauthorized: false,
    ...(isIP(host) === 0 ? { servername: host } : {}),
  })
  const timer = setTimeout(() => tls.destroy(), handshakeMs)
  return new Promise<number | null>((resolve) => {
    tls.on('secureConnect', () => resolve(Date.parse(tls.getPeerCertificate().valid_to) || null))
    for (const end of ['error', 'close']) tls.on(end, () => resolve(null))
  }).finally(() => {
    clearTimeout(timer)
    tls.destroy()
    socket.destroy()
  })
}
