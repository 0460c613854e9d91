import { expect, test } from 'vitest'
import { stateRows } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import type { Report } from '../../src/run/api.ts'
import { stepTimeline } from '../../src/ui/report/step-timeline.ts'

/** The headings of a run with a step in each of these states. */
function headings(...states: readonly string[]): string[] {
  const steps = states.map((state) => ({
    state,
    says: state,
    attempt: 1,
    startedAt: '2026-01-01T00:00:00Z',
    durationMs: 5,
    ok: true,
  }))
  const report = { procedure: 'migrate', attempt: 1, steps } as unknown as Report
  return [...stepTimeline({ report, window: null }).text.matchAll(/<h3>(.*?)<\/h3>/g)].map(
    ([, title = '']) => title,
  )
}

test('the steps are in groups, and each gate is in the group that it opens or ends', () => {
  expect(
    headings('check', 'gate.cutover', 'window.arm', 'gate.commit', 'commit.rest', 'soak', 'gate.finish'),
  ).toEqual([
    'Preparation, while the chain runs',
    'The cutover',
    'After the point of no return: the cluster runs',
  ])
  expect(headings('gate.rollback', 'rollback.rank', 'gate.unseen', 'rollback.restore')).toEqual([
    'The rollback',
  ])
  expect(headings('halt', 'abort.copies')).toEqual([
    'Everything is stopped until an operator decides',
    'The way back to the single sequencer',
  ])
  const gates = stateRows(migrateMachine).filter(({ gate }) => gate !== null)
  expect(gates.filter(({ within }) => within === 'end')).toEqual([])
})
