import { expect, test } from 'vitest'
import { TimeLeft } from '../../../../src/steps/prepare/seeding/time-left.ts'

const pieceBytes = 1_000

/** Copies pieces at `speed` bytes a second, and reads each beside the next. Returns the worst error from `fromMs` on. */
function worstError(
  total: number,
  fromMs: number,
  speed: (isReading: boolean, ms: number) => number,
  readMs = 6_000,
): number {
  const left = new TimeLeft()
  const said: (readonly [number, number])[] = []
  let [ms, bytes, pieceEnd, readUntilMs] = [0, 0, pieceBytes, 0]
  let endRead: ((ms: number) => void) | undefined
  while (bytes < total) {
    bytes = Math.min(bytes + speed(ms < readUntilMs, ms), pieceEnd, total)
    ms += 1_000
    left.moved(ms, bytes)
    if (ms >= fromMs) said.push([ms, left.msFor(total - bytes) ?? Number.NaN])
    if (ms === readUntilMs) endRead?.(ms)
    if (bytes < pieceEnd) continue
    pieceEnd += pieceBytes
    readUntilMs = ms + readMs
    endRead = left.reading(ms)
  }
  expect(said.length).toBeGreaterThan(10)
  return Math.max(...said.map(([atMs, leftMs]) => Math.abs(leftMs / (ms + readMs - atMs) - 1)))
}

test('the time is right where reading a piece holds up the copy of the next', () => {
  expect(worstError(10_000, 60_000, (isReading) => (isReading ? 0 : 100))).toBeLessThan(0.1)
})

test('the first piece, beside which nothing was read, does not make the time of slow pieces too short', () => {
  expect(worstError(10_000, 60_000, (isReading) => (isReading ? 0 : 40), 20_000)).toBeLessThan(0.05)
})

test('the time is right where reading costs the copy nothing', () => {
  expect(worstError(9_500, 60_000, () => 50)).toBeLessThan(0.01)
})

test('the time is right where a piece is being read all the time', () => {
  expect(worstError(30_000, 60_000, () => 167)).toBeLessThan(0.01)
})

test('the time follows a disk that becomes slower', () => {
  expect(worstError(300_000, 2_300_000, (_, ms) => (ms < 1_800_000 ? 100 : 25))).toBeLessThan(0.01)
})

test('a large file that arrives as a whole after its last range is no further piece', () => {
  const left = new TimeLeft()
  left.moved(10_000, 1_000)
  left.reading(10_000)(16_000)
  const before = left.msFor(5_000)
  left.reading(16_000)(16_000)
  expect(left.msFor(5_000)).toBe(before)
})

test('there is no time before the first byte', () => {
  const left = new TimeLeft()
  left.moved(2_000, 0)
  expect(left.msFor(1_000)).toBeNull()
})

test('one slow sync does not change the time for the last piece', () => {
  const left = new TimeLeft()
  for (const [k, tookMs] of [4_000, 30_000, 5_000].entries()) {
    const atMs = (k + 1) * 60_000
    left.moved(atMs, (k + 1) * pieceBytes)
    left.reading(atMs)(atMs + tookMs)
  }
  expect(left.msFor(0)).toBe(5_000)
})
