import { expect, test } from 'vitest'
import { act, type Effect, when } from '../../../src/machine/proof/effect.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'
import { type OneSick, repair } from '../../../src/machine/proof/repair.ts'

test('no path of the repair is unsafe', () => {
  expect(proveMachine(repair).findings).toEqual([])
})

const without = (step: string, changed: Partial<Effect<OneSick>>, subject = repair) => {
  const effect = subject.effects[step]
  if (effect === undefined) throw new Error(`there is no ${step}`)
  return { ...subject, effects: { ...subject.effects, [step]: { ...effect, ...changed } } }
}
const does = (says: string, to: (world: OneSick) => OneSick) => ({
  acts: [act<OneSick>(says, (world) => [to(world)])],
})

test.each([
  [
    'a copy into a member that is not held',
    'halfStore',
    without(
      'copyStore',
      does('half of it is there', (world) => ({ ...world, store: 'half' })),
      without('holdMember', { acts: [], done: () => when(true) }),
    ),
  ],
  [
    'a follower that is stopped for the copy',
    'goodTaken',
    without(
      'copyStore',
      does('a good member is stopped', (world) => ({ ...world, away: 1 })),
    ),
  ],
  [
    'a store that is replaced under its old Raft log',
    'otherLog',
    without(
      'copyStore',
      does('the store is replaced', (world) => ({ ...world, store: 'copied' })),
    ),
  ],
  [
    'a Raft directory that is only moved away',
    'lateJoiner',
    without('layRaft', {
      ...does('it is moved away', (world) => ({ ...world, raft: 'none' })),
      done: () => when(true),
    }),
  ],
  [
    'a hold that waits for no block of the others',
    'forgottenVote',
    without('holdMember', { done: ({ held }, { run }) => when(held === run) }),
  ],
  [
    'a full node that is not ended',
    'twoOnOneClient',
    without('startMember', {
      acts: [act<OneSick>('it is started', (world) => [{ ...world, held: null, up: true, led: true }])],
    }),
  ],
  [
    'a store that lacks the blocks to which its client was led',
    'storeBehindClient',
    without('healClient', {
      ...does('its client is led', (world) => ({ ...world, client: 'ahead' })),
      done: () => when(true),
    }),
  ],
  [
    'a hold before the gate',
    'ungatedEffect',
    without('check', { ...does('it is held', (world) => ({ ...world, held: 'this' })), needs: 'repair' }),
  ],
])('with %s a path is unsafe', (_what, law, subject) => {
  expect(proveMachine(subject, [3]).findings.map((finding) => finding.law)).toContain(law)
})
