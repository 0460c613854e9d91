import { expect, test } from 'vitest'
import { TimeLeft } from '../../../src/host/copy/time-left.ts'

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
  const endMs = ms + (readMs * (total % pieceBytes || pieceBytes)) / pieceBytes
  return Math.max(...said.map(([atMs, leftMs]) => Math.abs(leftMs / (endMs - atMs) - 1)))
}

test('the time is right where reading a piece holds up the copy of the next', () => {
  expect(worstError(10_000, 60_000, (isReading) => (isReading ? 0 : 100))).toBeLessThan(0.1)
})

test('the time is right where a short last piece waits for a whole reading', () => {
  expect(worstError(9_300, 60_000, (isReading) => (isReading ? 0 : 100))).toBeLessThan(0.1)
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

/** Ten pieces, each of 25 s alone. A reading of 20 s slows the copy beside it to half. */
function afterTenPieces(): TimeLeft {
  const left = new TimeLeft()
  left.moved(25_000, pieceBytes)
  for (let k = 1, ms = 25_000; k < 10; k += 1, ms += 35_000) {
    const ended = left.reading(ms)
    left.moved(ms + 20_000, k * pieceBytes + 400)
    ended(ms + 20_000)
    left.moved(ms + 35_000, (k + 1) * pieceBytes)
  }
  return left
}

test('the last piece is read faster if reading and copying have shared the hosts', () => {
  expect(afterTenPieces().msFor(0)).toBeCloseTo(10_000)
})

test('a last piece of a few bytes waits for the reading before it, and adds no whole one', () => {
  const left = afterTenPieces()
  left.reading(340_000)
  left.moved(342_000, 10 * pieceBytes + 1)
  expect(left.msFor(0)).toBeCloseTo(8_000, -2)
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
  left.moved(240_000, 4 * pieceBytes)
  expect(left.msFor(0)).toBe(5_000)
})
