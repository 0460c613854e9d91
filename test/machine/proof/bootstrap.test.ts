import { expect, test } from 'vitest'
import { bootstrap, type NewChain } from '../../../src/machine/proof/bootstrap.ts'
import { act, type Effect, when } from '../../../src/machine/proof/effect.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'

test('no path of the bootstrap is unsafe', () => {
  expect(proveMachine(bootstrap).findings).toEqual([])
})

const without = (step: string, changed: Partial<Effect<NewChain>>, subject = bootstrap) => {
  const effect = subject.effects[step]
  if (effect === undefined) throw new Error(`there is no ${step}`)
  return { ...subject, effects: { ...subject.effects, [step]: { ...effect, ...changed } } }
}
const always = (says: string, to: (world: NewChain) => NewChain) => ({
  acts: [act<NewChain>(says, (world) => [to(world)])],
})

test.each([
  [
    'units that ask for no permit',
    'startedUnasked',
    without(
      'shareChain',
      always('the fence is gone', (world) => ({ ...world, fenced: false })),
    ),
  ],
  [
    'an init that makes a key each time it is tried',
    'twoKeys',
    without(
      'initChain',
      always('the node makes a key', (world) => ({ ...world, keys: world.keys + 1 })),
    ),
  ],
  [
    'Raft directories that are not bootstrapped before the start',
    'startedUnready',
    without(
      'weighBootstrap',
      { done: () => when(true, { digest: 'evidence of bootstrap' }) },
      without('smoke', { acts: [], done: () => when(true) }),
    ),
  ],
  [
    'an abort that does not ask whose the hosts are',
    'lostChain',
    without(
      'takeBack',
      always('the hosts are cleared', () => bootstrap.start),
    ),
  ],
  ['a start before the gate', 'ungatedEffect', without('smoke', { needs: 'bootstrap' })],
])('with %s a path is unsafe', (_what, law, subject) => {
  expect(proveMachine(subject, [3]).findings.map((finding) => finding.law)).toContain(law)
})
