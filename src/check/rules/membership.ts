import { raftMembers } from '../../host/members.ts'
import { blocks, everyNode, type Finding } from '../../step/finding.ts'
import { ifKnown, known } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { Snapshot } from '../snapshot.ts'
import { ofCluster } from './rule.ts'
import { membersIn } from './settings.ts'

/**
 * The nodes of the runbook that a running member does not list. A node that left the cluster, or never was in it, must
 * neither be started nor be repaired: its old Raft directory would disturb the members.
 */
export function strangerFindings({ nodes }: Snapshot, { seats, voting }: Roster): Finding[] {
  const idOf = ({ spec }: Pick<(typeof nodes)[number], 'spec'>) => raftMembers({ nodes: [spec] })[0] ?? ''
  for (const node of nodes.filter((_, k) => seats[k]?.is === 'in')) {
    const raft = ifKnown(node.settings)?.config.raft
    const members = raft === undefined ? [] : membersIn(raft)
    // Where the cluster names its nodes in another way than the runbook, the lists cannot be compared.
    if (!members.includes(idOf(node))) continue
    return seats
      .filter((seat) => !voting.includes(seat) && !members.includes(idOf(seat)))
      .map(({ spec }) =>
        blocks(
          'not-a-member',
          spec.name,
          'the runbook lists this node, but it is not a member of the cluster',
          'the members do not count its vote; do not start it',
          '`evha replace RUNBOOK` makes it a member; if it should not be one, take it out of the runbook',
          `${node.spec.name} lists ${members.join(', ')}`,
        ),
      )
  }
  return []
}

export const sameMembers = ofCluster("the members' Raft state", 'canBlock', ({ nodes }, { seats }) =>
  membershipFindings(
    { nodes: nodes.map(({ spec }) => spec) },
    nodes.flatMap(({ spec, raftMembers: named }, k) => {
      const members = seats[k]?.is === 'in' ? known(named) : (ifKnown(named) ?? [])
      return members.length === 0 ? [] : [{ by: spec.name, members }]
    }),
  ),
)

/** The members that one node's Raft directory names. evnode.yaml only counts for a new directory (node.md: Raft directory). */
export interface Named {
  readonly by: string
  readonly members: readonly string[]
}

type Listed = Parameters<typeof raftMembers>[0]

/** The list that most nodes have; undefined when there is none. */
const usualIn = (named: readonly Named[]): Named | undefined =>
  named.find((one) => 2 * named.filter((other) => agree(one, other)).length > named.length)

const agree = (one: Named, other: Named) => one.members.join() === other.members.join()

/** The members of the cluster that the runbook does not name, as `id@address`. */
export function unlistedMembers(runbook: Listed, named: readonly Named[]): string[] {
  const members = usualIn(named)?.members ?? []
  const listed = raftMembers(runbook)
  const unlisted = members.filter((one) => !listed.includes(one))
  // A cluster that evha did not make may name all of its nodes in another way than the runbook.
  return unlisted.length === listed.length && members.length === listed.length ? [] : unlisted
}

/** Nodes whose Raft state differs from that of most, and members of the cluster that the runbook does not name. */
export function membershipFindings(runbook: Listed, named: readonly Named[]): Finding[] {
  const usual = usualIn(named)
  if (usual === undefined) return []
  const unlisted = unlistedMembers(runbook, named)
  const odd = named
    .filter((one) => !agree(one, usual))
    .map(({ by, members }) =>
      blocks(
        'raft-members-differ',
        by,
        'its Raft directory lists different members than the rest of the cluster does',
        'in an election it counts the votes of the wrong members',
        `evha repair RUNBOOK ${by}`,
        `${members.join(', ')} here, ${usual.members.join(', ')} on ${usual.by}`,
      ),
    )
  if (unlisted.length === 0) return odd
  return [
    ...odd,
    blocks(
      'members-unlisted',
      everyNode,
      `the cluster has members that the runbook does not name: ${unlisted.join(', ')}`,
      'evha would count the majority wrongly',
      'write these members into the runbook; or `evha replace RUNBOOK` changes the cluster to match the runbook',
      `the Raft state of ${usual.by} names ${usual.members.join(', ')}`,
    ),
  ]
}
