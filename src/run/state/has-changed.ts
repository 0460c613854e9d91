import type { Failure } from '../../base/errors.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { findRun } from '../../journal/runs.ts'
import { readsOnly } from '../../step-kit/step.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { readRun, unsettled } from './rebuild.ts'

/** True once a step of the run has changed a host, or may have. */
export function hasChanged(records: readonly JournalRecord[]): boolean {
  const { steps } = procedureIn(records)
  const changes = (step: string) => steps[step]?.apply !== readsOnly.apply
  const begun = unsettled(records)
  return (
    (begun !== null && changes(begun)) ||
    records.some(
      (record) =>
        record.type === 'outcome' &&
        changes(record.step) &&
        (record.ok || record.failure?.changedAnything !== 'no'),
    )
  )
}

/** A failure says whether its own command changed anything; the operator needs to know whether the run did. */
export function ofRun(failure: Failure | null, records: readonly JournalRecord[]): Failure | null {
  if (failure?.changedAnything !== 'no' || !hasChanged(records)) return failure
  return { ...failure, changedAnything: 'yes' }
}

/** The same for an interrupted run, whose journal may be damaged. */
export function hasChangedIn(stateDir: string, run: string): boolean {
  try {
    return hasChanged(readRun(findRun(stateDir, run)).records)
  } catch {
    return false
  }
}
