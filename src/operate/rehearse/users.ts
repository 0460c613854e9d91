import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { HttpRequest, Open } from '../../evnode/rpc/exchange.ts'
import { exchange } from '../../evnode/rpc/exchange.ts'
import { testApplication } from '../../evnode/unit/rehearsed.ts'
import { stuck } from '../../step-kit/run-command.ts'
import { waitMaxMs } from '../../traffic/proxy-config.ts'

/** What became of the transactions that a rehearsal has sent. */
export interface Sent {
  sent: number
  refused: number
  /** Accepted, and afterwards without a receipt or not in the application's state. */
  lost: number
}

const everyMs = 500
const includedWithinMs = 20_000

export type Limits = { readonly timeoutMs: number; readonly signal: AbortSignal }

/** Those who send to one application. */
export interface Users {
  /** Returns what `has` looks for; null when the transaction was refused. */
  send(limits: Limits): Promise<string | null>
  has(key: string, limits: Limits): Promise<boolean>
}

export function testUsers(open: Open): Users {
  const isOk = async (request: Pick<HttpRequest, 'method' | 'path' | 'body'>, limits: Limits) => {
    const answer = await exchange(open, { ...request, ...limits })
    return answer.kind === 'answer' && answer.status < 300
  }
  return {
    async send(limits) {
      const key = `evha-${randomBytes(6).toString('hex')}`
      return (await isOk(testApplication.write(key), limits)) ? key : null
    },
    has: (key, limits) => isOk(testApplication.read(key), limits),
  }
}

/**
 * Sends transactions during `work`, and then reads back all of `accepted`: `work` may have taken an earlier one back.
 * Throws when one is lost, and names `part`.
 */
export async function underUsers<T>(
  users: Users,
  { accepted, count, part }: { readonly accepted: Set<string>; readonly count: Sent; readonly part: string },
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const failed = new AbortController()
  const limits = { timeoutMs: waitMaxMs + 10_000, signal: AbortSignal.any([signal, failed.signal]) }
  let isOver = false
  const send = async () => {
    while (!isOver) {
      count.sent += 1
      const key = await users.send(limits)
      if (key !== null) accepted.add(key)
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
      while (!(await users.has(key, limits))) {
        if (Date.now() > endMs) {
          count.lost += 1
          break
        }
        await sleep(everyMs, undefined, limits)
      }
    if (count.lost === 0) return result
    throw stuck(`${count.lost} of ${accepted.size} accepted transactions were lost in ${part}`)
  } finally {
    failed.abort()
  }
}
