// The search of a running cluster finds each decision of the guard that is taken out.
import { expect, test } from 'vitest'
import { type Guard, guard } from '../../../src/machine/proof/cluster/guard.ts'
import { lastInLog } from '../../../src/machine/proof/cluster/members.ts'
import { proveCluster } from '../../../src/machine/proof/cluster/prove.ts'

test('no stale member signs, and the guards bring the chain back from every moment', () => {
  // Only a change of the model may change the counts; a faster search must not.
  expect(proveCluster()).toMatchObject({ findings: [], ok: true, moments: 53_983, moves: 586_180 })
})

const low = 'staleSigner: node-\\d may sign a height that Raft has committed'
const unfit = 'staleSigner: node-\\d may sign on application state that does not fit'

/** What is wrong with the guard, the finding, and an event on the way to it. */
const mutants: readonly (readonly [string, Partial<Guard>, string, string])[] = [
  ['has no filter', { filters: () => false }, low, 'is elected'],
  [
    'does not compare',
    { compares: ({ role }) => (role === 'leading' ? 'pass' : 'wait') },
    low,
    "passes the guard's comparison",
  ],
  [
    'filters only a process whose first role is leader',
    { filters: (firstRole) => firstRole === 'leader' },
    low,
    'begins to lead before its last entry is applied',
  ],
  [
    'removes the filter of an elected follower that has not begun to lead',
    { compares: (member) => (member.store < lastInLog(member) ? 'end' : 'pass') },
    low,
    'gives up the leadership before it began to lead',
  ],
  [
    'looks only at a member that has begun to lead',
    { compares: (member) => (member.role === 'leading' ? guard.compares(member) : 'wait') },
    'noComeback',
    'begins as a follower',
  ],
  ['never rolls back', { rollsBackTo: () => null }, unfit, 'executes and signs a block'],
  [
    'rolls back only a former leader',
    { rollsBackTo: (member) => guard.rollsBackTo(member, 'exit') },
    unfit,
    'its application and store keep different blocks',
  ],
  [
    'rolls back only after a power cut',
    { rollsBackTo: (member, after) => (after === 'exit' ? null : guard.rollsBackTo(member, after)) },
    unfit,
    'is killed',
  ],
  [
    'rolls back by one block, whatever its checkpoint is',
    { rollsBackTo: (member, after) => guard.rollsBackTo({ ...member, synced: member.store }, after) },
    unfit,
    'its application and store keep different blocks',
  ],
  [
    'starts a member without the rollback when its store is ahead of its log',
    {
      rollsBackTo: (member, after) =>
        member.store > lastInLog(member) ? null : guard.rollsBackTo(member, after),
    },
    unfit,
    'gets a block over P2P',
  ],
  ['has no catch-up', { catchesUpTo: () => 0 }, 'noComeback', 'has its block committed'],
  ['commits the last block in a catch-up', { catchesUpTo: lastInLog }, 'uncommittedBlock', 'in a catch-up'],
]

test.each(mutants)('a guard that %s is found', (_, change, finding, event) => {
  const { findings, ok } = proveCluster({ ...guard, ...change })
  expect(ok).toBe(false)
  expect(findings.map(({ law, says }) => `${law}: ${says}`).join()).toMatch(new RegExp(finding))
  expect(findings[0]?.path.join('\n')).toContain(event)
})
