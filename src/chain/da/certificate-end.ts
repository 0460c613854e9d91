// When the certificate of a DA node ends. From then on the node opens no new connection to it.
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { opened } from '../../evnode/rpc/exchange.ts'
import { urlTarget } from '../../evnode/rpc/json-rpc.ts'
import type { CommonContext, Host } from '../../step/step.ts'

const handshakeMs = 5_000

/** Epoch ms; null without TLS, and without a handshake. Throws when the host is away. */
export async function certificateEndsMs(
  { signal }: Pick<CommonContext, 'signal'>,
  { remote }: Host,
  address: string,
): Promise<number | null> {
  const target = urlTarget(address)
  if (target?.tls !== true) return null
  const { host, port } = target
  const tunnel = await opened(() => remote.tunnel({ host, port }), { timeoutMs: handshakeMs, signal })
  return 'stream' in tunnel ? endInHandshake(tunnel.stream, host) : null
}

/** Nothing is sent over this connection, so the certificate need not be valid. */
function endInHandshake(socket: Duplex, host: string): Promise<number | null> {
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
