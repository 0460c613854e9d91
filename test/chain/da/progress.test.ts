// A follower that has counted another chain's blobs would skip those blocks after an upgrade.
import { expect, test } from 'vitest'
import { untilCountedAreSubmitted } from '../../../src/chain/da/progress.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import type { CommonContext, Host } from '../../../src/step-kit/step.ts'

/** The follower counts block 50, and has taken that for its submitted height. The leader begins at 10. */
async function waited(blocksPerSecond: number, daBatchMs: number): Promise<string | undefined> {
  let nowMs = 0
  const [leader, follower] = [{ spec: { name: 'leader' } } as Host, { spec: { name: 'follower' } } as Host]
  const valueOn = (host: Host, key: string) =>
    host === follower
      ? 50
      : key === counterKeys.included
        ? 10
        : 10 + Math.floor((blocksPerSecond * nowMs) / 1_000)
  const context = {
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
    tell: () => undefined,
    rpc: (host: Host) => ({ counter: async (key: string) => ({ kind: 'ok', value: valueOn(host, key) }) }),
  } as unknown as CommonContext
  const pace = { daBatchMs, daBlockTimeMs: 6_000, daTimeoutMs: 60_000 }
  return (await untilCountedAreSubmitted(context, [leader, follower], leader, pace))?.why
}

const ahead = 'follower counts block 50 as included, but the leader has not submitted it'

test.each([
  ['submits', 1, 6_000, undefined],
  ['cannot submit', 0, 6_000, ahead],
  ['waits for a full blob', 0, Number.POSITIVE_INFINITY, ahead],
])('beside a false included height, a leader that %s', async (_, blocksPerSecond, daBatchMs, why) => {
  expect(await waited(blocksPerSecond, daBatchMs)).toBe(why)
})
