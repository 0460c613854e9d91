import { expect, test } from 'vitest'
import type { Effect } from '../../../src/machine/proof/effect.ts'
import { act, when } from '../../../src/machine/proof/effect.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'
import { replace, replaceBy } from '../../../src/machine/proof/replace.ts'
import type { Replaced } from '../../../src/machine/proof/replaced.ts'

test.each([0, 2, -2] as const)('no path of the replacement is unsafe, with %d members more', (by) => {
  expect(proveMachine(replaceBy(by)).findings).toEqual([])
})

const without = (step: string, changed: Partial<Effect<Replaced>>) => {
  const effect = replace.effects[step]
  if (effect === undefined) throw new Error(`there is no ${step}`)
  return { ...replace, effects: { ...replace.effects, [step]: { ...effect, ...changed } } }
}
const does = (says: string, to: (world: Replaced) => Partial<Replaced> | null) =>
  act<Replaced>(says, (world) => {
    const changed = to(world)
    return changed === null ? [] : [{ ...world, ...changed }]
  })
/** The real step, with one act in place of those that begin with these words. */
const instead = (step: string, words: string, one: ReturnType<typeof does>) => {
  const acts = replace.effects[step]?.acts ?? []
  const others = acts.filter(({ says }) => !says.startsWith(words))
  if (others.length === acts.length) throw new Error(`nothing in ${step} begins with ${words}`)
  return without(step, { acts: [...others, one] })
}

test.each([
  [
    'members that go over one by one, without a decision',
    'oldLog',
    without('goOver', {
      acts: [
        does('a member goes over', ({ aside, waits }) =>
          aside > 0 ? { aside: aside - 1, waits: waits + 1 } : null,
        ),
        does('node-1 goes over', ({ first }) => (first === 'aside' ? { first: 'new' } : null)),
      ],
      done: ({ first }) => when(first === 'new'),
    }),
  ],
  [
    'a decision while the dead-man of another member can still start it as it was',
    'oldLog',
    instead(
      'goOver',
      'it is decided',
      does('it is decided at once', ({ decision, first }) =>
        decision === 'open' && first === 'aside' ? { decision: 'committed' } : null,
      ),
    ),
  ],
  [
    'so many that wait that they need nobody',
    'oldLog',
    instead(
      'startWaiting',
      'a member waits',
      does('a member waits', ({ aside, waits }) =>
        aside > 0 ? { aside: aside - 1, waits: waits + 1 } : null,
      ),
    ),
  ],
  [
    'old Raft directories that come back all at once',
    'forgotten',
    instead(
      'settle',
      'a member that waited',
      does('a member that waited gets its old Raft directory back', ({ waits, behind, decision }) =>
        waits > 0 && decision === 'returned' ? { waits: waits - 1, behind: behind + 1 } : null,
      ),
    ),
  ],
  [
    'a last block that nobody has read',
    'signedUnread',
    without('stopMembers', {
      acts: [
        does('they are stopped and set aside', ({ armed, first }) =>
          armed && first === 'runs' ? { first: 'aside', aside: 3 } : null,
        ),
      ],
      done: ({ first }) => when(first === 'aside'),
    }),
  ],
  [
    'a dead-man of node-1 that only knows the way back',
    'standstill',
    {
      ...replace,
      actors: replace.actors.map(({ name, acts }) => ({
        name,
        acts: acts.filter(({ says }) => !says.includes('committed')),
      })),
    },
  ],
  ['no dead-man', 'standstill', { ...replace, actors: [] }],
  [
    'a stop before the gate',
    'ungatedEffect',
    without('check', { acts: [does('they stop', () => ({ first: 'down' }))], needs: 'replace' }),
  ],
])('with %s a path is unsafe', (_what, law, subject) => {
  expect(proveMachine(subject, [5]).findings.map((finding) => finding.law)).toContain(law)
})
