// The engine knows no single procedure: another one is a table, its steps, one value and a line in the list. It is
// driven, interrupted, resumed and reported like the migration.

import { expect, test, vi } from 'vitest'
import type { DriveOptions, RunEnd } from '../../src/run/api.ts'
import { resumeRun, startRun } from '../../src/run/drive/drive.ts'
import { reportOf, statusOf } from '../../src/run/report/report.ts'
import { installDisks } from './disk.ts'
import { Evha, type Point } from './evha.ts'
import { runbookOn } from './operator.ts'
import { Sim } from './sim.ts'
import { workstation } from './simulate.ts'
import { card, visit } from './visit.ts'

vi.mock('../../src/run/procedures/all.ts', async () => {
  const [{ migration }, other] = await Promise.all([
    import('../../src/run/procedures/migrate.ts'),
    import('./visit.ts'),
  ])
  return { procedures: [migration, other.visit] }
})

installDisks()

const hourMs = 3_600_000

/** One process of evha; null when it was killed. */
async function types(
  sim: Sim,
  evha: Evha,
  drive: (options: DriveOptions) => Promise<RunEnd>,
): Promise<RunEnd | null> {
  const { chain } = sim.runbook
  const nothing = () => undefined
  let ended: RunEnd | null | undefined
  const driven = drive({
    stateDir: evha.stateDir,
    confirms: new Map([['visit', chain]]),
    approver: { ask: () => Promise.resolve('later') },
    observer: {
      opened: nothing,
      entered: (view) => evha.entered(view),
      progress: nothing,
      passing: nothing,
      heights: nothing,
      left: nothing,
      failed: nothing,
    },
    asked: 'ace',
    stopNow: new AbortController().signal,
    stopSoon: () => false,
    world: evha.world,
  })
  const over = Promise.race([driven, evha.died.then(() => null)]).then((end) => {
    ended = end
  })
  await sim.timeline.until(() => ended !== undefined, hourMs)
  await over
  evha.end()
  return ended ?? null
}

test('another procedure is driven, killed halfway, resumed and reported', async () => {
  const sim = new Sim(1, 3)
  const desk = workstation(sim, 'desk')
  await sim.timeline.until(() => sim.nodeOn(sim.source)?.answers === true, hourMs)
  const cards = () => sim.hosts.filter(({ files }) => files.exists(`${card}/ace`)).length
  const dies = ({ state }: Point) => (state === 'card' && cards() === 1 ? ('killed' as const) : null)
  const first = new Evha(sim, desk, dies)
  expect(await types(sim, first, (options) => startRun(visit, runbookOn(first), options))).toBeNull()
  expect(cards()).toBe(1)
  const second = new Evha(sim, desk, () => null)
  const status = statusOf(second.stateDir)
  expect(status).toMatchObject({ state: 'card', outcome: 'interrupted' })
  const end = await types(sim, second, (options) => resumeRun(undefined, options))
  expect(end).toMatchObject({ exitCode: 0, failure: null })
  expect(cards()).toBe(3)
  // One line for each host, and one more after the resume.
  expect(sim.story.filter((line) => line.includes('leaving a card'))).toHaveLength(4)
  expect(reportOf(new Evha(sim, desk, () => null).stateDir)).toMatchObject({
    procedure: 'visit',
    outcome: 'visited',
    state: 'done',
    approvals: [{ gate: 'visit' }],
    producing: { by: 'single', node: 'node-1' },
  })
  expect(sim.judge.broken).toEqual([])
})
