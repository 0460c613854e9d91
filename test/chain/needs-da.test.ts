// The last look at DA before a stop, in virtual time.
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { DaContext } from '../../src/chain/da/route.ts'
import { whileDaAnswers } from '../../src/chain/needs-da.ts'
import { nodeIn } from '../host/locally.ts'
import { type Answer, recording } from '../remote/recording.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
const route = {
  daAddress: 'http://da:7980',
  daAuthToken: undefined,
  daSigningAddresses: [],
  daTimeoutMs: 60_000,
}
const holdMs = 10_000

/** How DA treats a question that is asked at this time. */
type Da = (atMs: number) => Promise<object>
const answersAfter = (ms: number) => sleep(ms).then(() => ({ kind: 'ok' }))
const refused = () => Promise.resolve({ kind: 'closed', why: 'refused' })

/** Returns how long the stop has waited for DA after the hold, or why there was no stop. */
async function stop(da: Da, ofCurl: Answer = { exitCode: 7 }): Promise<number | string> {
  const host = { spec: nodeIn('/d'), remote: recording('node-1', () => ofCurl) }
  const context = {
    signal: new AbortController().signal,
    now: Date.now,
    sleep,
    da: () => ({ tip: () => da(Date.now()) }),
  } as unknown as DaContext
  const ended = whileDaAnswers<number>(
    context,
    { hosts: [host], routeOf: async () => route },
    async (confirm) => {
      await sleep(holdMs)
      const heldMs = Date.now()
      await confirm()
      return Date.now() - heldMs
    },
  ).catch((thrown: unknown) => String(thrown))
  await vi.advanceTimersByTimeAsync(60_000)
  return ended
}

test.each([5, 4_000])('the stop does not wait for a DA that answers after %i ms', async (ms) => {
  expect(await stop(() => answersAfter(ms))).toBe(0)
})

test('there is no stop when DA has fallen silent, or has ended, a second before it', async () => {
  const silent = await stop((atMs) => answersAfter(atMs < holdMs - 1_000 ? 5 : 60_000))
  expect(silent).toContain('DA on da:7980 has not answered for 8.0 s (no answer in time)')
  vi.setSystemTime(0)
  expect(await stop((atMs) => (atMs < holdMs - 1_000 ? answersAfter(5) : refused()))).toContain(
    'the connection fails',
  )
})

test('a short gap only delays the stop', async () => {
  const waitedMs = await stop((atMs) => (Math.abs(atMs - holdMs) < 2_000 ? refused() : answersAfter(5)))
  expect(waitedMs).toBeGreaterThanOrEqual(2_000)
})

test("the pause refuses evha's own login, and another user of the host gets DA's answer", async () => {
  expect(await stop(refused, { stdout: '{"result":{"header":{}}}' })).toBe(0)
})
