// The forecast of a full disk, over checks that leave their measurements in the state directory.
import { expect, test } from 'vitest'
import { lastCheckAfter } from '../../src/check/verdict.ts'
import { keepLastCheck, readLastCheck } from '../../src/operate/check/last-check.ts'
import { scratch } from '../host/locally.ts'
import { judged, on, snapshotWith } from './snapshot.ts'

const [gib, hourMs, startMs] = [2 ** 30, 3_600_000, snapshotWith().atMs]

/** A check at each of these hours finds so many GiB of 100 used on the client's disk. */
function afterChecks(...checks: readonly (readonly [hour: number, used: number])[]) {
  const stateDir = scratch()
  const all = checks.map(([hour, used]) => {
    const last = readLastCheck(stateDir, 'c')
    const disk = { device: '2', usedBytes: used * gib, freeBytes: (100 - used) * gib, freeInodes: null }
    const snapshot = snapshotWith(
      { atMs: startMs + hour * hourMs, diskUse: last?.diskUse },
      on(2, { places: { value: [{ writer: 'client', dir: '/reth', result: 'ok', disk }] } }),
    )
    keepLastCheck(stateDir, 'c', lastCheckAfter(snapshot, [1, 1, 1], last))
    return judged(snapshot).findings.filter(({ id }) => id === 'disk-fills')
  })
  return { found: all.at(-1), kept: Object.values(readLastCheck(stateDir, 'c')?.diskUse ?? {}).flat() }
}

test("the date at which a client's disk is full follows from its growth, however often checks run", () => {
  const date = new Date(startMs + 5 * 24 * hourMs).toISOString().slice(0, 10)
  const hourly = Array.from({ length: 25 }, (_, hour) => [hour, 50 + (10 * hour) / 24] as const)
  expect(afterChecks(...hourly).found).toMatchObject([
    { host: 'node-2', what: `the disk of /reth will be full about ${date}` },
  ])
})

test('a swell within hours is no trend', () => {
  expect(afterChecks([0, 50], [3, 60]).found).toEqual([])
})

test('growth that has ended a week ago is forgotten, and the record stays small', () => {
  const steady = Array.from({ length: 40 }, (_, k) => [24 + 6 * k, 90] as const)
  const { found, kept } = afterChecks([0, 10], ...steady)
  expect(found).toEqual([])
  expect(kept.length).toBeLessThan(17)
})
