import { expect, test } from 'vitest'
import { paceInLog } from '../../../src/evm/warm-up/pace.ts'
import type { LogEvent } from '../../../src/evnode/log/logs.ts'

/** Blocks from 1 on, with these times between them in ms. */
function synced(...afterMs: number[]): LogEvent[] {
  let atMs = 1_000
  return [0, ...afterMs].map((ms, k) => {
    atMs += ms
    return { kind: 'syncing', height: k + 1, source: 'p2p', atMs }
  })
}
const each = (count: number, ms: number) => Array.from({ length: count }, () => ms)
const pace = (...afterMs: number[]) => paceInLog(synced(...afterMs), 1_000)

test('the pace counts the blocks of the catch-up, and not those at the head', () => {
  expect(pace(...each(30, 40), ...each(100, 1_000))).toEqual({ usualMs: 40, slowMs: 40 })
})

test('a wait for future blocks does not count', () => {
  expect(pace(...each(10, 40), 450, 480, ...each(15, 42))).toEqual({ usualMs: 40, slowMs: 42 })
})

test('delays between blocks do not change the usual pace, however frequent, but count as slow', () => {
  expect(pace(...Array.from({ length: 15 }, () => [45, 110, 230]).flat())).toEqual({
    usualMs: 45,
    slowMs: 110,
  })
})

test('two lines of the same moment do not count as two replays', () => {
  expect(pace(...Array.from({ length: 30 }, () => [0, 40]).flat())).toEqual({ usualMs: 40, slowMs: 40 })
})

test('there is no pace from a few blocks, from none, or from a log with only the head', () => {
  expect(pace(...each(19, 40))).toBeNull()
  expect(pace(...each(200, 1_000))).toBeNull()
  expect(paceInLog([], 1_000)).toBeNull()
})

test('and none when a block takes as long as on the chain itself', () => {
  expect(pace(...each(40, 300))).toBeNull()
})

test('a gap in the heights, as in a log with missing lines, and a line without a time are skipped', () => {
  const events = synced(...each(50, 40))
  expect(paceInLog([...events.slice(0, 15), ...events.slice(30)], 1_000)).toEqual({ usualMs: 40, slowMs: 40 })
  const untimed = events.map((event): LogEvent => {
    const { atMs: _, ...rest } = event
    return rest as LogEvent
  })
  expect(paceInLog(untimed, 1_000)).toBeNull()
})
