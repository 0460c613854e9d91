import { expect, test } from 'vitest'
import { downtimeAfter } from '../../src/chain/downtime.ts'
import type { Host } from '../../src/step-kit/step.ts'

type Context = Parameters<typeof downtimeAfter>[0]

/** A sequencer with blocks of 1 s, whose blocks from 100 on have these times. It serves each one from its time on. */
function sequencerWith(timesMs: readonly number[], nowMs: number, lazyIntervalMs = 0): Context {
  let clockMs = nowMs
  const block = async (height: number) => {
    const timeMs = timesMs[height - 100]
    return timeMs === undefined || timeMs > clockMs
      ? { kind: 'missing' }
      : { kind: 'ok', value: { header: { height, timeNs: String(timeMs * 1_000_000) } } }
  }
  return {
    facts: { check: { blockTimeMs: 1_000, lazyIntervalMs } },
    dryRun: false,
    signal: new AbortController().signal,
    now: () => clockMs,
    sleep: async (ms: number) => {
      clockMs += ms
    },
    rpc: () => ({ block }),
  } as unknown as Context
}

test.each<[string, number[], number, [lastHeight: number, ms: number] | null]>([
  ['a new first block ends it', [0, 9_000], 9_000, [100, 9_000]],
  ['a later pause is not its part', [0, 9_000, 69_000], 70_000, [100, 9_000]],
  ['a short one is no pending block', [0, 1_800, 2_800], 1_800, [100, 1_800]],
  ['it lies after a pending block', [0, 983, 106_000], 107_000, [101, 105_017]],
  ['the block after a pending one is awaited', [0, 983, 106_000], 105_000, [101, 105_017]],
  ['it is unknown if that block does not come', [0, 983], 105_000, null],
  ['it is unknown without a first block', [0], 9_000, null],
])('the downtime of a sequencer that started again: %s', async (_, timesMs, nowMs, expected) => {
  const seen = await downtimeAfter(sequencerWith(timesMs, nowMs), {} as Host, 100)
  expect(seen && [seen.lastHeight, seen.firstBlockTimeMs - seen.lastBlockTimeMs]).toEqual(expected)
})

test.each<[string, number[], number, number | null]>([
  ['a block that has just been made ends it', [0, 9_000], 10_000, 9_000],
  ['a pause above the lazy interval is no pending block', [0, 200_000], 400_000, 200_000],
  ['it is unknown after a pending block', [0, 60_000], 200_000, null],
])('the downtime of a lazy sequencer: %s', async (_, timesMs, nowMs, expected) => {
  const seen = await downtimeAfter(sequencerWith(timesMs, nowMs, 60_000), {} as Host, 100)
  expect(seen && seen.firstBlockTimeMs - seen.lastBlockTimeMs).toBe(expected)
})
