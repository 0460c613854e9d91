// A proxy that makes a local DA as slow as a real network. It passes on no token.
// Beside DA's methods it serves /slow/in-flight, /slow/landed, and /slow/manner, which a JSON body changes.

import { createServer, type IncomingMessage, type Server } from 'node:http'
import { WebSocket, WebSocketServer } from 'ws'
import { textBody } from '../../lab/standin/rpc/http.ts'
import { objectOr } from '../../src/evnode/json.ts'
import { SlowCalls } from './slow-da-calls.ts'

const bytesMax = 64 * 1024 * 1024
const handshakeMaxMs = 10_000

export function slowDaServer(daPort: number): Server {
  const calls = new SlowCalls(`http://127.0.0.1:${daPort}`)
  let counted = { second: 0, requests: 0 }

  async function replyTo(request: IncomingMessage): Promise<readonly [status: number, body: string]> {
    const from = request.socket.remoteAddress ?? ''
    const text = await textBody(request, bytesMax)
    if (request.url === '/slow/in-flight') return [200, JSON.stringify([...calls.inFlight])]
    if (request.url === '/slow/landed') return [200, JSON.stringify(calls.landed)]
    if (request.url === '/slow/manner') {
      calls.manner = { ...calls.manner, ...objectOr(text) }
      return [200, JSON.stringify(calls.manner)]
    }
    // An endpoint that only reads, as beside `da.tx_signer`. Its own account pays for nothing.
    if (request.url === '/reads-only') {
      if (text.includes('"blob.Submit"')) return [401, 'Unauthorized\n']
      const result = { denom: 'utia', amount: calls.manner.emptyFor.includes(from) ? '0' : '9000000000' }
      if (text.includes('"state.Balance"'))
        return [200, JSON.stringify({ id: objectOr(text)?.['id'], jsonrpc: '2.0', result })]
    }
    const second = Math.floor(performance.now() / 1_000)
    counted = { second, requests: second === counted.second ? counted.requests + 1 : 1 }
    const { perSecondMax } = calls.manner
    if (perSecondMax > 0 && counted.requests > perSecondMax) return [429, 'Too Many Requests\n']
    return [200, await calls.answer(text, from)]
  }

  const server = createServer((request, response) => {
    replyTo(request).then(
      ([status, body]) => {
        const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }
        response.writeHead(status, headers).end(body)
      },
      () => response.destroy(),
    )
  })
  // If the server closed idle connections, a request could be sent into a closed one.
  server.keepAliveTimeout = 0
  const sockets = new WebSocketServer({ noServer: true, maxPayload: bytesMax })
  return server.on('upgrade', (request, socket, rest) => {
    socket.on('error', () => socket.destroy())
    // One node can be made to poll by the path in its address.
    if (!calls.manner.hasWebSockets || request.url === '/polling') {
      socket.end('HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n')
      return
    }
    const from = request.socket.remoteAddress ?? ''
    const da = new WebSocket(`ws://127.0.0.1:${daPort}`, { handshakeTimeout: handshakeMaxMs })
    for (const end of ['error', 'close']) da.on(end, () => socket.destroy())
    socket.on('close', () => da.terminate())
    da.on('open', () =>
      sockets.handleUpgrade(request, socket, rest, (client) => relay(client, da, calls, from)),
    )
  })
}

/** Only subscriptions use DA's own WebSocket, because that ends with the sender's. */
function relay(client: WebSocket, da: WebSocket, calls: SlowCalls, from: string): void {
  client.on('error', () => client.terminate())
  da.on('message', (data) => {
    const text = String(data)
    if (calls.manner.frozenAt === 0 || !text.includes('"xrpc.ch.val"')) client.send(text)
  })
  client.on('message', (data) => {
    const text = String(data)
    if (/"method": ?"(xrpc\.|\w+\.Subscribe)/.test(text)) da.send(text)
    else
      calls.answer(text, from).then(
        (answer) => client.send(answer),
        () => client.terminate(),
      )
  })
}
