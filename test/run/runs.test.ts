import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readJournal } from '../../src/journal/read-journal.ts'
import { runFiles } from '../../src/journal/runs.ts'
import { runsIn } from '../../src/run/report/runs.ts'
import { runsText } from '../../src/ui/text/runs.ts'
import { scratch } from '../journal/scratch.ts'

const journals = join(import.meta.dirname, '..', 'fixtures', 'journals', '0.1.0-machine-3')

/** A state directory with a run of a released evha; returns the run's id. */
function withRun(stateDir: string): string {
  const from = join(journals, 'migrated')
  const { run } = readJournal(from).header
  cpSync(from, runFiles(stateDir, run).dir, { recursive: true })
  return run
}

test('each run is listed with its kind, its state and its start', () => {
  const stateDir = scratch()
  const run = withRun(stateDir)
  const runs = runsIn(stateDir)
  expect(runs).toMatchObject([{ run, why: null, status: { procedure: 'migrate', outcome: 'migrated' } }])
  expect(runsText(runs, 200)).toMatch(
    new RegExp(
      `^${run}  migrate  gate\\.finish\\n  \\d{4}-\\d\\d-\\d\\d .* UTC: \\S+ was migrated from a single sequencer to a cluster\\.\\n$`,
    ),
  )
})

test('a run with an unreadable journal hides no other run, and gives the reason', () => {
  const stateDir = scratch()
  const run = withRun(stateDir)
  const broken = run.replace(/....$/, 'zzzz')
  cpSync(runFiles(stateDir, run).dir, runFiles(stateDir, broken).dir, { recursive: true })
  writeFileSync(runFiles(stateDir, broken).journal, '{"seq":1}\n{"seq":2}\n{"seq":3}\n')
  const runs = runsIn(stateDir)
  expect(runs.map((one) => [one.run, one.status === null]).sort()).toEqual(
    [
      [run, false],
      [broken, true],
    ].sort(),
  )
  expect(runs.find((one) => one.run === broken)?.why).toContain('journal')
})

test('without any run, the command that begins one is shown', () => {
  expect(runsText(runsIn(scratch()), 80)).toContain('evha migrate RUNBOOK')
})
