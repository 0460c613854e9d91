import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { HttpRequest, Open } from '../../evnode/rpc/exchange.ts'
import { exchange } from '../../evnode/rpc/exchange.ts'
import { testApplication } from '../../evnode/unit/rehearsed.ts'
import { waitMaxMs } from '../../traffic/proxy-config.ts'

/** What became of the transactions that a rehearsal has sent. */
export interface Sent {
  sent: number
  refused: number
  /** Accepted, and not in the application's state afterwards. */
  lost: number
}

const everyMs = 500
const includedWithinMs = 20_000

/** Sends transactions of the test application during `work`, and then reads each one back. */
export async function underUsers<T>(
  open: Open,
  count: Sent,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const failed = new AbortController()
  const limits = { timeoutMs: waitMaxMs + 10_000, signal: AbortSignal.any([signal, failed.signal]) }
  const isOk = async (request: Pick<HttpRequest, 'method' | 'path' | 'body'>) => {
    const answer = await exchange(open, { ...request, ...limits })
    return answer.kind === 'answer' && answer.status < 300
  }
  const accepted: string[] = []
  let isOver = false
  const send = async () => {
    while (!isOver) {
      const key = `evha-${randomBytes(6).toString('hex')}`
      count.sent += 1
      if (await isOk(testApplication.write(key))) accepted.push(key)
      else count.refused += 1
      await sleep(everyMs, undefined, limits)
    }
  }
  const sending = send()
  sending.catch(() => undefined)
  try {
    const result = await work()
    isOver = true
    await sending
    const endMs = Date.now() + includedWithinMs
    for (const key of accepted)
      while (!(await isOk(testApplication.read(key)))) {
        if (Date.now() > endMs) {
          count.lost += 1
          break
        }
        await sleep(everyMs, undefined, limits)
      }
    return result
  } finally {
    failed.abort()
  }
}
