import { expect, test } from 'vitest'
import type { JournalRecord } from '../../src/journal/record.ts'
import { windowsIn } from '../../src/run/window/seen-windows.ts'
import { recordedRun } from './recorded-run.ts'

const { records } = recordedRun('done')
const later = (record: JournalRecord, ms: number): JournalRecord => ({
  ...record,
  at: new Date(Date.parse(record.at) + ms).toISOString(),
})

/** The same run, but its process died in a step and another one continued 80 s later. */
function brokenOffIn(step: string): JournalRecord[] {
  const at = records.findIndex((record) => record.type === 'intent' && record.step === step) + 1
  const before = records[at - 1] as JournalRecord
  const resumed: JournalRecord = { ...before, type: 'resumed', pid: 1, host: 'laptop', user: 'ann' } as never
  return [
    ...records.slice(0, at),
    later(resumed, 80_000),
    ...records.slice(at).map((one) => later(one, 80_000)),
  ]
}

test('a completed window is a measurement for the next one', () => {
  const [window, ...more] = windowsIn(records)
  expect(more).toEqual([])
  expect(Object.keys(window ?? {}).sort()).toEqual(
    ['block', 'decision', 'height', 'produce', 'proof', 'stop', 'sync', 'warm'].sort(),
  )
  expect(Object.values(window ?? {}).reduce((sum, ms) => sum + ms, 0)).toBeLessThan(10_000)
})

test.each(['arm', 'stopSource', 'finalSync', 'warmPeers', 'weighCommit', 'startQuorum', 'verifyElection'])(
  'a window in which evha was killed in %s and resumed 80 s later does not count',
  (step) => expect(windowsIn(brokenOffIn(step))).toEqual([]),
)

test('interruptions before or after the window do not matter', () => {
  for (const step of ['seedData', 'soak']) expect(windowsIn(brokenOffIn(step))).toHaveLength(1)
})

test('a returned window does not count', () => {
  expect(windowsIn(recordedRun('returned').records)).toEqual([])
})

test("the operator's time at the commit gate is left out", () => {
  const waited = records.map((record) =>
    record.type === 'approval' && record.gate === 'commit' ? { ...record, waitedMs: 9_000 } : record,
  )
  const [window] = windowsIn(waited)
  expect(window).not.toHaveProperty('decision')
  expect(window).toHaveProperty('warm')
})
