import { expect, test } from 'vitest'
import {
  advice,
  andThen,
  cited,
  commandsIn,
  evha,
  ifSo,
  insteadOfResume,
  joined,
  onHost,
  ownWorkIn,
  textOf,
  thenResume,
  thenTryAgain,
  withoutWayOn,
} from '../src/base/advice.ts'

test.each([
  [evha('repair', { without: ['a', 'b'], node: 'c' }), 'evha repair RUNBOOK c --without a --without b'],
  [evha('restart', { node: undefined, without: [], reboot: true }), 'evha restart RUNBOOK --reboot'],
  [cited('check', { runbook: null }), '`evha check`'],
  [
    advice`wait ${0} s, ${andThen(evha('check'))}; ${thenResume}`,
    'wait 0 s, then: evha check RUNBOOK; then `evha resume`',
  ],
  [joined([onHost('a', 'df -h'), 'look'], '; or '), 'on a: df -h; or look'],
])('%s is printed, also by a join and in JSON', (one, text) => {
  expect([textOf(one), [one].join(), JSON.stringify(one)]).toEqual([text, text, JSON.stringify(text)])
})

test('a condition stays with its commands inside other advice', () => {
  const cure = advice`${evha('check')}; ${ifSo(advice`if not: ${evha('recover')}`)}`
  expect(commandsIn(cure).map(({ isConditional }) => isConditional)).toEqual([false, true])
})

test.each([
  [advice`make room, ${thenResume}`, 'make room'],
  [advice`fix it; ${thenTryAgain}`, 'fix it'],
  [advice`fix it; ${thenResume} copies again`, 'fix it; then `evha resume` copies again'],
  [advice`fix it; ${andThen(cited('rollback'))}`, 'fix it; then `evha rollback`'],
])('without its way on, %s is: %s', (hint, text) => {
  expect(textOf(withoutWayOn(hint))).toBe(text)
})

test("the operator's own work is what precedes the command", () => {
  expect(textOf(ownWorkIn(advice`copy the key; ${andThen(evha('restart'))}`) ?? '')).toBe('copy the key')
  expect(ownWorkIn(advice`${evha('check')}; ${andThen(evha('migrate'))}`)).toBeNull()
  expect(ownWorkIn(advice`it needs a restart: ${evha('restart')}`)).toBeNull()
})

test('words take the place of a plain resume', () => {
  const hint = advice`fix it, ${thenResume}; or ${cited('resume', { budget: '9' })}`
  expect(textOf(insteadOfResume(hint, 'begin again'))).toBe(
    'fix it, then begin again; or `evha resume --budget 9`',
  )
})
