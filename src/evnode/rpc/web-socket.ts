import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { hostPort } from '../../base/host-port.ts'
import { type Open, opened } from './exchange.ts'
import type { JsonRpcOptions, UrlTarget } from './json-rpc.ts'

/** A server that ends a subscription at once sends that right behind its answer. */
const afterAnswerMs = 200
const answerMaxMs = 4_000

type Limits = Pick<JsonRpcOptions, 'timeoutMs' | 'bearer'>
type Listen = (socket: WebSocket, end: (result: boolean | null, afterMs?: number) => void) => void

/** Sends one request, and returns what `listen` makes of it; false when the server refuses WebSockets, null without an answer. */
async function converse(
  open: Open,
  { host, port, path }: UrlTarget,
  request: string,
  { timeoutMs, bearer }: Limits,
  listen: Listen,
): Promise<boolean | null> {
  const [{ WebSocket }, link] = await Promise.all([
    import('ws'),
    opened(open, { timeoutMs }).catch(() => null),
  ])
  if (link === null || !('stream' in link)) return null
  const { stream } = link
  const socket = new WebSocket(`ws://${hostPort(host, port)}${path}`, {
    createConnection: () => stream as Socket,
    headers: bearer ? { authorization: `Bearer ${bearer.reveal()}` } : {},
    // The node does not compress.
    perMessageDeflate: false,
    maxPayload: 2 ** 22,
  })
  const timers: NodeJS.Timeout[] = []
  try {
    return await new Promise<boolean | null>((resolve) => {
      timers.push(setTimeout(resolve, timeoutMs, null))
      socket
        .on('open', () => socket.send(request))
        .on('unexpected-response', (_, { statusCode = 0 }) =>
          resolve(statusCode === 429 || statusCode > 501 ? null : false),
        )
        .on('error', () => resolve(null))
      listen(socket, (result, afterMs = 0) => timers.push(setTimeout(resolve, afterMs, result)))
    })
  } finally {
    for (const timer of timers) clearTimeout(timer)
    socket.terminate()
    stream.destroy().resume()
  }
}

/** Whether a server of go-jsonrpc accepts a subscription, and ends it at once. */
export const endsSubscription = (open: Open, target: UrlTarget, request: string): Promise<boolean | null> =>
  converse(open, target, request, { timeoutMs: answerMaxMs }, (socket, end) =>
    socket
      .once('message', () => end(false, afterAnswerMs))
      .on('message', (text) => String(text).includes('"xrpc.ch.close"') && end(true)),
  )

/** Whether a request gets a result. A limit ends the connection, so one that stays open is only slow. */
export const answersOverWebSocket = (
  open: Open,
  target: UrlTarget,
  request: string,
  limits: Limits,
): Promise<boolean | null> =>
  converse(open, target, request, limits, (socket, end) =>
    socket
      .on('open', () => end(true, limits.timeoutMs / 2))
      .on('message', (text) => end(String(text).includes('"result"') || null))
      .on('close', () => end(null)),
  )
