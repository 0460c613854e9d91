import { expect, test } from 'vitest'
import type { Changed, Failure } from '../../src/base/errors.ts'
import type { StepName } from '../../src/base/names.ts'
import type { JournalRecord } from '../../src/journal/record.ts'
import { ofRun } from '../../src/run/state/has-changed.ts'

const failure = (changedAnything: Changed): Failure => ({
  kind: 'unreachable',
  message: 'node-3 does not answer',
  changedAnything,
  retryable: true,
  hint: '',
})
const intent = (step: StepName) => ({ type: 'intent', step }) as unknown as JournalRecord
const ended = (step: StepName, failed?: Failure) =>
  [
    intent(step),
    { type: 'outcome', step, ok: failed === undefined, failure: failed },
  ] as unknown as JournalRecord[]

test.each<[string, JournalRecord[], Changed]>([
  ['nothing but looks', ended('check'), 'no'],
  ['a refused preparation', [...ended('check'), ...ended('preparePeers', failure('no'))], 'no'],
  ['peers that were prepared', [...ended('check'), ...ended('preparePeers')], 'yes'],
  ['a stop whose end was not seen', [...ended('check'), intent('stopSource')], 'yes'],
])("after %s a failed look is reported with the run's changes", (_name, records, told) => {
  expect(ofRun(failure('no'), records)).toEqual(failure(told))
  expect(ofRun(failure('unknown'), records)).toEqual(failure('unknown'))
})
