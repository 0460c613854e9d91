import { expect, test } from 'vitest'
import { concernsOf, standingAfterFix, type Typed } from '../../src/check/cures.ts'
import { knownFaults } from '../../src/evnode/version.ts'
import { type Finding, warns } from '../../src/step-kit/finding.ts'

const found = (cure: string, id: Finding['id'] = 'da-inclusion-stuck') =>
  warns(id, 'node-2', { what: '--a is 1', why: '', cure, evidence: '' })
const restart = (...options: string[]): Typed => ({
  verb: 'restart',
  nodes: ['node-2'],
  isPartial: false,
  options,
})

test.each([
  ['evha restart RUNBOOK', restart(), true],
  ['evha restart RUNBOOK', restart('--binary FILE'), false],
  ['evha restart RUNBOOK', { ...restart(), nodes: ['node-1'] }, false],
  ['evha restart RUNBOOK --reboot', restart(), false],
  ['evha check RUNBOOK --fix; evha restart RUNBOOK', restart(), true],
  ['`evha restart RUNBOOK --binary FILE` updates the members', restart('--binary FILE'), true],
  ['evha restart RUNBOOK --client-flag FLAG=VALUE; more', restart('--client-flag a=2'), true],
  ['evha restart RUNBOOK --client-flag FLAG=VALUE; more', restart('--client-flag b=2'), false],
  ['read its log; if the address is wrong, name it, then: evha restart RUNBOOK', restart(), false],
  ['evha repair RUNBOOK node-2', restart(), false],
  ['wait: its guard heals it', restart(), true],
])('the cure "%s" and %j: %s', (cure, typed, stands) => {
  expect(concernsOf(typed, [found(cure)]).standing.length > 0).toBe(stands)
})

test("a restart that has applied the runbook's DA does not fail for a build that it has not tested", () => {
  const cure = 'evha restart RUNBOOK'
  const [unproved, differs] = [found(cure, 'build-unproved'), found(cure, 'da-differs')]
  expect(concernsOf(restart(), [unproved, differs])).toEqual({ standing: [differs], unknown: [] })
})

test('a restart with an older release does not fail for its age, unless its client ends it', () => {
  const old = found('evha restart RUNBOOK --binary FILE', 'binary-old')
  const faults = knownFaults({ version: 'evolve version: v1.2.3', knownFlags: null })
  const chosen = { ...old, what: faults?.problem ?? '' }
  const ended = { ...old, what: 'its node is too old for its execution client' }
  expect(concernsOf(restart('--binary FILE'), [chosen, ended]).standing).toEqual([ended])
})

test('check --fix does not answer for what only the restart after it cures', () => {
  const [own, half] = [
    found('evha check /a.yaml --fix', 'guard-missing'),
    found('evha check /a.yaml --fix; evha restart /a.yaml'),
  ]
  expect(standingAfterFix([own, half], [own, half, found('wait', 'da-catching-up')])).toEqual([own])
})

test('check --fix answers for an included height that it has given to a new guard', () => {
  const healing = found('wait 3 min: its guard fixes this by itself')
  expect(standingAfterFix([found('evha check /a.yaml --fix')], [healing])).toEqual([healing])
})
