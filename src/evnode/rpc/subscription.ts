import type { Socket } from 'node:net'
import { hostPort } from '../../base/host-port.ts'
import type { Open } from './exchange.ts'
import type { UrlTarget } from './json-rpc.ts'

/** A server that ends a subscription at once sends that right behind its answer. */
const afterAnswerMs = 200
const answerMaxMs = 4_000

/** Whether a server of go-jsonrpc accepts a subscription over a WebSocket, and ends it at once; null without an answer. */
export async function endsSubscription(
  open: Open,
  { host, port, path }: UrlTarget,
  method: string,
  params: readonly unknown[],
): Promise<boolean | null> {
  const [{ WebSocket }, stream] = await Promise.all([import('ws'), open().catch(() => null)])
  if (stream === null) return null
  const socket = new WebSocket(`ws://${hostPort(host, port)}${path}`, {
    createConnection: () => stream as Socket,
    maxPayload: 2 ** 20,
  })
  const timers: NodeJS.Timeout[] = []
  try {
    return await new Promise<boolean | null>((resolve) => {
      const giveUpIn = (ms: number, result: false | null) => timers.push(setTimeout(resolve, ms, result))
      giveUpIn(answerMaxMs, null)
      socket
        .on('open', () => socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })))
        .once('message', () => giveUpIn(afterAnswerMs, false))
        .on('message', (text) => String(text).includes('"xrpc.ch.close"') && resolve(true))
        .on('unexpected-response', () => resolve(false))
        .on('error', () => resolve(null))
    })
  } finally {
    for (const timer of timers) clearTimeout(timer)
    socket.terminate()
    stream.destroy().resume()
  }
}
