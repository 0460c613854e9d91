import type { Socket } from 'node:net'
import { hostPort } from '../../base/host-port.ts'
import type { Open } from './exchange.ts'
import type { UrlTarget } from './json-rpc.ts'

/** A server that ends a subscription at once sends that right behind its answer. */
const afterAnswerMs = 200
const answerMaxMs = 4_000

/** True when a server of go-jsonrpc was seen to accept a subscription over a WebSocket, and to end it at once. */
export async function endsSubscription(
  open: Open,
  { host, port, path }: UrlTarget,
  method: string,
  params: readonly unknown[],
): Promise<boolean> {
  const [{ WebSocket }, stream] = await Promise.all([import('ws'), open().catch(() => null)])
  if (stream === null) return false
  const socket = new WebSocket(`ws://${hostPort(host, port)}${path}`, {
    createConnection: () => stream as Socket,
    maxPayload: 2 ** 20,
  })
  const timers: NodeJS.Timeout[] = []
  try {
    return await new Promise<boolean>((resolve) => {
      const giveUpIn = (ms: number) => timers.push(setTimeout(resolve, ms, false))
      giveUpIn(answerMaxMs)
      socket
        .on('open', () => socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })))
        .once('message', () => giveUpIn(afterAnswerMs))
        .on('message', (text) => String(text).includes('"xrpc.ch.close"') && resolve(true))
        .on('error', () => resolve(false))
    })
  } finally {
    for (const timer of timers) clearTimeout(timer)
    socket.terminate()
    stream.destroy().resume()
  }
}
