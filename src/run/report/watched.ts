import { viewOf } from '../../machine/decider.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { Described } from '../json/fields.ts'
import type { watchedSchema } from '../json/status.ts'
import { currentRun } from '../state/other-runs.ts'
import { readRun, snapshotOf, windowDeadline } from '../state/rebuild.ts'
import { budgetCounts } from '../window/window-budget.ts'
import { readLive } from './live.ts'
import { reportOf, statusOf } from './report.ts'

/** The data of `status --watch`; with --json it prints one object for each change. */
export type WatchedStatus = Described<typeof watchedSchema>

const stepsShown = 6

/** Reads a run from its files alone, so it may be called as often as needed. */
export function watchedOf(stateDir: string, run?: string): WatchedStatus {
  const stored = readRun(currentRun(stateDir, run))
  const view = viewOf(snapshotOf(stored))
  const status = statusOf(stateDir, stored.header.run)
  const stop = (view.context.facts as Partial<MigrationFacts>).stopSource
  return {
    ...status,
    stateDir,
    gate: view.gate,
    open: !view.final,
    irreversible: view.tags.has('irreversible'),
    stoppedSinceMs: view.tags.has('chain-stopped') ? (stop?.stopAtMs ?? null) : null,
    deadlineMs: budgetCounts(view)
      ? windowDeadline(stored.records, stored.runbook.window.budgetSeconds)
      : null,
    live: status.running ? readLive(stored.files.dir) : null,
    steps: reportOf(stateDir, stored.header.run).steps.slice(-stepsShown),
  }
}
