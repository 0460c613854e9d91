import { expect, test } from 'vitest'
import type { StepName } from '../../src/base/names.ts'
import type { JournalRecord } from '../../src/journal/record.ts'
import { standstillsIn } from '../../src/run/state/downtimes.ts'
import { storedRun } from './recorded-run.ts'

const ended = (step: StepName, attempt: number, output: unknown) =>
  ({ type: 'outcome', step, attempt, ok: true, output }) as unknown as JournalRecord

const around = (lastHeight: number, lastBlockTimeMs: number, tookMs: number) => ({
  lastHeight,
  lastBlockTimeMs,
  firstBlockTimeMs: lastBlockTimeMs + tookMs,
})

test('a returned attempt, the migration, and its rollback: three outages, each by its blocks', () => {
  const all = standstillsIn([
    ended('stopSource', 1, { height: 20 }),
    ended('seeBlock', 1, { height: 22, standstill: around(20, 1_000, 9_000) }),
    ended('stopSource', 2, { height: 40 }),
    ended('verifyElection', 2, { firstClusterHeight: 41, ...around(40, 60_000, 5_000) }),
    // A resume looked at it again.
    ended('verifyElection', 2, { firstClusterHeight: 41, ...around(40, 60_000, 5_000) }),
    ended('stopAll', 2, { unreached: [] }),
    ended('seeSingleBlock', 2, { height: 61, standstill: around(60, 90_000, 12_000) }),
  ])
  expect(
    all.map(({ attempt, endedBy, lastHeight, durationMs }) => [attempt, endedBy, lastHeight, durationMs]),
  ).toEqual([
    [1, 'return', 20, 9_000],
    [2, 'cluster', 40, 5_000],
    [2, 'rollback', 60, 12_000],
  ])
  expect(all[0]).toMatchObject({
    lastBlockAt: '1970-01-01T00:00:01.000Z',
    firstBlockAt: '1970-01-01T00:00:10.000Z',
  })
})

test('an abort after a returned attempt looks at the same outage again, and reports it once', () => {
  const back = { height: 22, standstill: around(20, 1_000, 9_000) }
  const all = standstillsIn([
    ended('stopSource', 1, { height: 20 }),
    ended('seeBlock', 1, back),
    ended('seeBlock', 1, back),
  ])
  expect(all).toMatchObject([{ attempt: 1, endedBy: 'return', lastHeight: 20, durationMs: 9_000 }])
})

test('a chain that still stands, and one that never stopped', () => {
  expect(standstillsIn([ended('stopSource', 1, { height: 20 })])).toMatchObject([
    { endedBy: null, lastHeight: 20, durationMs: null },
  ])
  expect(standstillsIn([ended('seeBlock', 1, { height: 22 })])).toEqual([])
})

test('interrupted right after the first block of the cluster, the outage is over and not measured yet', () => {
  const first = [ended('stopSource', 1, { height: 20 }), ended('startQuorum', 1, {})]
  expect(standstillsIn(first)).toMatchObject([{ endedBy: 'cluster', lastHeight: 20, durationMs: null }])
  const whole = [...first, ended('verifyElection', 1, { firstClusterHeight: 21, ...around(20, 0, 5_000) })]
  expect(standstillsIn(whole)).toMatchObject([{ endedBy: 'cluster', lastHeight: 20, durationMs: 5_000 }])
})

test('journals from before the times were kept give the outage without them', () => {
  const { records } = storedRun('0.1.0-machine-4', 'returned').stored
  expect(standstillsIn(records)).toMatchObject([
    { attempt: 1, endedBy: 'return', lastHeight: expect.any(Number), durationMs: null },
  ])
})
