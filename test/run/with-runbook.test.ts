import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { advice, cited, evha, thenResume } from '../../src/base/advice.ts'
import { stateDirectory } from '../../src/journal/runs.ts'
import { failureWithRunbook, storedWithRunbook, withRunbook } from '../../src/run/with-runbook.ts'

const usual = stateDirectory()

test('in the text of a journal every command with a runbook gets the state directory, and nothing else does', () => {
  const text =
    'evha check RUNBOOK --fix; then: `evha restart RUNBOOK --config a.b=1.5s` keeps it. Or: evha repair RUNBOOK n-1.'
  expect(storedWithRunbook(text, 'a.yaml', '/s')).toBe(
    'evha check a.yaml --state-dir /s --fix; then: `evha restart a.yaml --state-dir /s --config a.b=1.5s` keeps it. Or: evha repair a.yaml --state-dir /s n-1.',
  )
})

test('a command of a step names the runbook, so that it can be pasted', () => {
  expect(storedWithRunbook('`evha repair RUNBOOK node-3`', 'my chain.yaml', usual)).toBe(
    "`evha repair 'my chain.yaml' node-3`",
  )
  expect(storedWithRunbook('evha rehearse STAGING-RUNBOOK --production RUNBOOK', 'a.yaml', usual)).toBe(
    'evha rehearse STAGING-RUNBOOK --production a.yaml',
  )
})

test('in a failure the path is absolute, because `evha status` repeats it elsewhere', () => {
  const failure = {
    kind: 'blocked',
    message: '',
    changedAnything: 'no',
    retryable: true,
    hint: evha('check'),
  } as const
  expect(failureWithRunbook(failure, 'a.yaml', usual).hint).toBe(`evha check ${resolve('a.yaml')}`)
})

test.each([
  [false, advice`${cited('abort')} ends this run`, true],
  [true, advice`${cited('abort')} ends this run`, undefined],
  [false, advice`mend it, or type ${cited('abort')}`, undefined],
])('a failure that is retryable: %s, with the hint %s, needs an abort: %s', (retryable, hint, needs) => {
  const failure = { kind: 'failed', message: '', changedAnything: 'no', retryable, hint } as const
  expect(failureWithRunbook(failure, 'a.yaml', usual).needsAbort).toBe(needs)
})

test('a comma in a value does not end the command', () => {
  expect(
    storedWithRunbook('evha restart RUNBOOK --client-flag ws.api=eth,net, then wait', 'a.yaml', '/s'),
  ).toBe('evha restart a.yaml --state-dir /s --client-flag ws.api=eth,net, then wait')
})

test('in advice the state directory ends each command that has the runbook, whatever words follow', () => {
  const cure = advice`${evha('restart')} takes it out; ${cited('repair', { node: 'n-1' })}, ${thenResume}`
  expect(withRunbook(cure, 'my chain.yaml', '/s')).toBe(
    "evha restart 'my chain.yaml' --state-dir /s takes it out; `evha repair 'my chain.yaml' n-1 --state-dir /s`, then `evha resume`",
  )
})
