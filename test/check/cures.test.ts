import { expect, test } from 'vitest'
import { type Advice, advice, andThen, cited, evha, ifSo, wait } from '../../src/base/advice.ts'
import { type Change, concernsOf, standingAfterFix, type Typed } from '../../src/check/cures.ts'
import { type Finding, warns } from '../../src/step-kit/finding.ts'

const found = (cure: Advice, id: Finding['id'] = 'da-inclusion-stuck') => ({
  ...warns(id, 'node-2', { what: '', why: '', cure, evidence: '' }),
  about: ['--a'],
})
const restart = (...changes: Change[]): Typed => ({
  verb: 'restart',
  nodes: ['node-2'],
  isPartial: false,
  changes,
})

const binary: Change = ['binary', 'FILE']
const fix = evha('check', { fix: true })
const anyFlag = advice`${evha('restart', { 'client-flag': 'FLAG=VALUE' })}; more`

test.each<[Advice, Typed, boolean]>([
  [evha('restart'), restart(), true],
  [evha('restart'), restart(binary), false],
  [evha('restart'), { ...restart(), nodes: ['node-1'] }, false],
  [evha('restart', { reboot: true }), restart(), false],
  [evha('restart', { node: 'node-2' }), { ...restart(), isPartial: true }, true],
  [evha('restart', { node: 'node-2', without: ['node-1'] }), restart(), true],
  [evha('restart', { node: 'node-1' }), { ...restart(), isPartial: true }, false],
  [evha('restart', { leader: 'node-1' }), restart(), false],
  [evha('restart', { config: ['raft.a=1', 'raft.b=2'] }), restart(['config', 'raft.a=1']), false],
  [advice`${fix}; ${evha('restart')}`, restart(), true],
  [advice`${cited('restart', { binary: 'FILE' })} updates the members`, restart(binary), true],
  [anyFlag, restart(['client-flag', 'a=2']), true],
  [anyFlag, restart(['client-flag', 'b=2']), false],
  [
    advice`read its log; if the address is wrong, name it, ${andThen(ifSo(evha('restart')))}`,
    restart(),
    false,
  ],
  [advice`see if it runs, ${andThen(evha('restart'))}`, restart(), true],
  [evha('repair', { node: 'node-2' }), restart(), false],
  [advice`${wait}: its guard heals it`, restart(), true],
])('the cure "%s" and %j: %s', (cure, typed, stands) => {
  expect(concernsOf(typed, [found(cure)]).standing.length > 0).toBe(stands)
})

test("a restart that has applied the runbook's DA does not fail for a build that it has not tested", () => {
  const cure = evha('restart')
  const [unproved, differs] = [found(cure, 'build-unproved'), found(cure, 'da-differs')]
  expect(concernsOf(restart(), [unproved, differs])).toEqual({ standing: [differs], unknown: [] })
})

test('a restart with an older release does not fail for its age, unless its client ends it', () => {
  const old = found(evha('restart', { binary: 'FILE' }), 'binary-old')
  const chosen = { ...old, about: ['release'] }
  const ended = { ...old, what: 'its node is too old for its execution client' }
  expect(concernsOf(restart(binary), [chosen, ended]).standing).toEqual([ended])
})

test('check --fix does not answer for what only the restart after it cures', () => {
  const [own, half] = [found(fix, 'guard-missing'), found(advice`${fix}; ${evha('restart')}`)]
  expect(standingAfterFix([own, half], [own, half, found(wait, 'da-catching-up')])).toEqual([own])
})

test('check --fix answers for an included height that it has given to a new guard', () => {
  const healing = found(advice`${wait} 3 min: its guard fixes this by itself`)
  expect(standingAfterFix([found(fix)], [healing])).toEqual([healing])
})
