// The search of a running cluster finds each decision of the guard that is taken out.
import { expect, test } from 'vitest'
import {
  type Action,
  type Facts,
  type Guard,
  guard,
  type StartFacts,
} from '../../../src/machine/proof/cluster/guard.ts'
import { proveCluster } from '../../../src/machine/proof/cluster/prove.ts'

test('no stale member signs, and the guards bring the chain back from every moment', () => {
  // Only a change of the model may change the counts; a faster search must not.
  expect(proveCluster()).toMatchObject({ findings: [], ok: true, moments: 106_701, moves: 1_179_495 })
})

const low = 'staleSigner: node-\\d may sign a height that Raft has committed'
const unfit = 'staleSigner: node-\\d may sign on application state that does not fit'

/** A guard that takes these facts for granted beside a process. */
const assumes = (wrong: Partial<Facts>): Partial<Guard> => ({
  decide: (facts) => guard.decide({ ...facts, ...wrong }),
  decideCandidacy: (facts) => guard.decideCandidacy({ ...facts, ...wrong }),
})

const assumesAtStart = (wrong: (facts: StartFacts) => Partial<StartFacts>): Partial<Guard> => ({
  chooseTarget: (facts) => guard.chooseTarget({ ...facts, ...wrong(facts) }),
})

const never = (action: Action): Partial<Guard> => ({
  decide: (facts) => (guard.decide(facts) === action ? 'none' : guard.decide(facts)),
})

/** What is wrong with the guard, the finding, and an event on the way to it. */
const mutants: readonly (readonly [string, Partial<Guard>, string, string])[] = [
  ['has no filter', { filters: () => false }, 'staleSigner', 'is elected'],
  [
    'filters only a process whose first role is leader',
    { filters: (firstRole) => firstRole === 'leader' },
    'staleSigner',
    'is elected as a follower',
  ],
  ['does not compare', assumes({ stored: 9 }), low, 'has its filter removed'],
  [
    'removes the filter of an elected follower that has not begun to lead',
    assumes({ runsAsLeader: true }),
    low,
    'gives up the leadership before it began to lead',
  ],
  ['never sets the filter to level', never('level'), 'noComeback', 'stays off for good'],
  ['sets it to level before the member abstains', assumes({ abstains: true }), low, 'wins a later term'],
  [
    'lets a follower stand behind level',
    { decideCandidacy: (facts) => guard.decideCandidacy({ ...facts, hold: 'all' }) },
    low,
    'gives up the leadership before it began to lead',
  ],
  ['never ends a process', never('end'), 'noComeback', 'is elected'],
  ['never wakes a member', never('wake'), 'noComeback', ''],
  ['never applies the log', never('apply_log'), 'noComeback', 'has its block committed'],
  [
    'takes the last block of the log for committed',
    {
      decide: (facts) => guard.decide({ ...facts, committed: facts.logged }),
      decideCandidacy: (facts) => guard.decideCandidacy({ ...facts, committed: facts.logged }),
      findGoal: ({ logged }) => logged,
    },
    'uncommittedBlock',
    'from its own log',
  ],
  ['forgets the highest block', assumes({ highest: 0 }), low, 'has its home restored'],
  ['does not wait for DA', assumes({ isCompared: true }), low, 'has its whole disk restored'],
  [
    'holds a restored member, and lets it stand',
    { decideCandidacy: (facts) => guard.decideCandidacy({ ...facts, highest: 0 }) },
    'uncommittedBlock',
    'has its home restored',
  ],
  ['trusts a state that it could not check', assumes({ isStateInDoubt: false }), unfit, 'cannot roll back'],
  ['never rolls back', { chooseTarget: ({ stored }) => stored }, unfit, 'executes and signs a block'],
  [
    'rolls back only a former leader',
    assumesAtStart(() => ({ hasRebooted: false })),
    unfit,
    'keep different blocks',
  ],
  [
    'rolls back only after a power cut',
    assumesAtStart(() => ({ executed: 0 })),
    unfit,
    'executes and signs a block',
  ],
  [
    'rolls back by one block, whatever its checkpoint is',
    assumesAtStart(({ stored, synced }) => ({ synced: synced < stored ? stored - 1 : synced })),
    'noComeback',
    'keep different blocks',
  ],
  [
    'trusts a store at its checkpoint, however long the log is',
    assumesAtStart(() => ({ logged: 0 })),
    'noComeback',
    'keep different blocks',
  ],
]

test.each(mutants)('a guard that %s is found', (_, change, finding, event) => {
  const { findings, ok } = proveCluster({ ...guard, ...change })
  expect(ok).toBe(false)
  expect(findings.map(({ law, says }) => `${law}: ${says}`).join()).toMatch(new RegExp(finding))
  expect(findings[0]?.path.join('\n')).toContain(event)
})
