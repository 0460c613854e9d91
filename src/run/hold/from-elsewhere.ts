import { EvhaError, usage } from '../../base/errors.ts'
import { clearControl, readControl, writeControl } from '../../journal/control.ts'
import { isDriven } from '../../journal/lock.ts'
import type { RunFiles } from '../../journal/runs.ts'
import { type StateView, viewOf } from '../../machine/decider.ts'
import type { DriveOptions, RunEnd } from '../api.ts'
import { commandOn } from '../command-on.ts'
import type { Described } from '../json/fields.ts'
import type { pausedSchema } from '../json/hold.ts'
import { exitCodeOf, lastFailure, nextCommand, outcomeOf } from '../state/ends.ts'
import { currentRun } from '../state/other-runs.ts'
import { readRun, snapshotOf } from '../state/rebuild.ts'
import { type Stop, tooLate } from '../state/stop.ts'
import { realWorld } from '../world.ts'

/** How long a running process may take to restore the old sequencer after an abort. */
const abortElsewhereMs = 180_000
const pollEveryMs = 200

const viewNow = (files: RunFiles): StateView => viewOf(snapshotOf(readRun(files)))

/**
 * Asks the process that drives a run to go back, and waits for it. null when that process ended without going back; the
 * caller then does it.
 */
export async function abortElsewhere(files: RunFiles, options: DriveOptions): Promise<RunEnd | null> {
  const { clock } = options.world ?? realWorld
  const before = viewNow(files)
  if (before.tags.has('irreversible')) return endOf(files, options, { why: 'tooLateToAbort' })
  writeControl(files.dir, 'abort')
  options.observer.progress('another evha process works on this run; waiting until it has aborted the run')
  const deadlineMs = clock.now() + abortElsewhereMs
  let shown = before.path
  while (isDriven(options.stateDir, files)) {
    if (options.stopNow.aborted || clock.now() >= deadlineMs) throw stillGoing(files, options)
    await clock.sleep(pollEveryMs)
    const view = viewNow(files)
    if (view.path !== shown) options.observer.progress(view.says)
    shown = view.path
    if (view.tags.has('irreversible') && readControl(files.dir) === undefined)
      return endOf(files, options, { why: 'tooLateToAbort' })
  }
  clearControl(files.dir)
  return viewNow(files).final ? endOf(files, options, { why: 'end' }) : null
}

function endOf(files: RunFiles, options: DriveOptions, stop: Stop): RunEnd {
  const stored = readRun(files)
  const view = viewOf(snapshotOf(stored))
  if (stop.why === 'tooLateToAbort') options.observer.progress(tooLate)
  return {
    run: files.run,
    outcome: outcomeOf(view, view.context.failure, true),
    exitCode: exitCodeOf(view, stop),
    failure: lastFailure(view.context, stored.records),
    next: nextCommand(view, files.run, options.stateDir),
  }
}

function stillGoing(files: RunFiles, options: DriveOptions): EvhaError {
  return new EvhaError({
    kind: 'timeout',
    message: `the other process is still aborting the run: ${viewNow(files).says}`,
    changedAnything: 'yes',
    retryable: true,
    hint: `it continues by itself; watch it with \`${commandOn('status --watch', files.run, options.stateDir)}\``,
  })
}

/** The result of `pause`. */
export type Paused = Described<typeof pausedSchema>

/** Asks the process that drives a run to stop at the next safe point, and does not wait for it. */
export function pauseRun(stateDir: string, run: string | undefined): Paused {
  const files = currentRun(stateDir, run)
  if (!isDriven(stateDir, files)) {
    throw usage(
      `no evha process works on the run ${files.run}: there is nothing to pause`,
      `\`${commandOn('status', files.run, stateDir)}\` shows its state`,
    )
  }
  writeControl(files.dir, 'pause')
  const view = viewNow(files)
  const later = view.phase === 'window' || view.phase === 'commit' || view.tags.has('chain-stopped')
  return { run: files.run, state: view.path, says: view.says, later }
}
