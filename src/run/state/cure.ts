import type { Failure } from '../../base/errors.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { Cure } from '../api.ts'

/** What the last process that ended the run has seen of the findings that the run cures. */
export const cureIn = (records: readonly JournalRecord[]): Cure | undefined =>
  records.findLast((record) => record.type === 'ended')?.cure as Cure | undefined

/** A finding that stands after its cure fails the command. */
export const failureOfCure = (cure: Cure | null | undefined): Failure | null =>
  cure?.state === 'stands'
    ? { kind: 'failed', message: cure.says, changedAnything: 'yes', retryable: false, hint: cure.next ?? '' }
    : null
