import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import { daTarget } from '../../../src/evnode/da.ts'
import { handshakeMs, type Route } from './da-client.ts'

/** Calls `onBlobs` whenever DA has new ones, until the signal. False when DA takes no WebSocket. */
export async function subscribe(
  { daAddress, daAuthToken }: Route,
  namespacesHex: readonly string[],
  onBlobs: () => void,
  signal: AbortSignal,
): Promise<boolean> {
  // Only a follower pays for loading it.
  const { WebSocket } = await import('ws')
  if (signal.aborted) return false
  const { host, port, path, tls } = daTarget(daAddress)
  const socket = new WebSocket(
    `${tls ? 'wss' : 'ws'}://${isIPv6(host) ? `[${host}]` : host}:${port}${path}`,
    {
      handshakeTimeout: handshakeMs,
      headers: daAuthToken === undefined ? {} : { authorization: `Bearer ${daAuthToken.reveal()}` },
    },
  )
  signal.addEventListener('abort', () => socket.terminate(), { once: true })
  socket.on('error', () => socket.terminate())
  socket.on('message', (message) => {
    if (String(message).includes('"data"')) onBlobs()
  })
  socket.on('open', () => {
    for (const [id, hex] of [...new Set(namespacesHex)].entries()) {
      const params = [Buffer.from(hex, 'hex').toString('base64')]
      socket.send(JSON.stringify({ id, jsonrpc: '2.0', method: 'blob.Subscribe', params }))
    }
  })
  return once(socket, 'open', { signal }).then(
    () => true,
    () => false,
  )
}
