import { type Advice, advice, cited, evha, ifSo } from '../../base/advice.ts'
import { raftMembers } from '../../host/members.ts'
import { blocks, everyNode, type Finding } from '../../step-kit/finding.ts'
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
      .map(({ spec }) => notAMember(spec.name, { by: node.spec.name, members }, { nodes: specsOf(nodes) }))
  }
  return []
}

const specsOf = (nodes: Snapshot['nodes']) => nodes.map(({ spec }) => spec)

const notAMember = (name: string, named: Named, runbook: Listed): Finding => {
  const unlisted = unlistedMembers(runbook, [named])
  return blocks('not-a-member', name, {
    what: 'the runbook lists this node, but it is not a member of the cluster',
    why: 'the members do not count its vote; do not start it',
    cure:
      unlisted.length > 0
        ? cureOfUnlisted(unlisted)
        : advice`${cited('replace')} makes it a member; if it should not be one, take it out of the runbook`,
    evidence: `${named.by} lists ${named.members.join(', ')}`,
  })
}

/** An outdated runbook is likelier than a wish to remove a member, and one of these may be the leader. */
export const cureOfUnlisted = (unlisted: readonly string[]): Advice =>
  advice`use the runbook that the cluster was last changed with, or write these members into the runbook. Only if you want a cluster without ${unlisted.map((one) => one.split('@')[0]).join(' and ')}: ${ifSo(cited('replace'))}`

/** The hosts and the runbook disagree about the members. */
export const isDisagreement = ({ id }: Finding): boolean => id === 'members-unlisted' || id === 'not-a-member'

/** Their fixes write the runbook's members into proxies, packet filters and execution clients. */
const fromMemberList: readonly Finding['id'][] = [
  'route-not-installed',
  'proxy-retired',
  'member-ports',
  'mesh-gap',
  'mesh-not-kept',
]

/** Puts a disagreement first, and drops the findings that then measure the hosts by a wrong list. */
export function behindDisagreement(findings: readonly Finding[]): readonly Finding[] {
  if (!findings.some(isDisagreement)) return findings
  const others = findings.filter((one) => !isDisagreement(one) && !fromMemberList.includes(one.id))
  return [...findings.filter(isDisagreement), ...others]
}

export const sameMembers = ofCluster("the members' Raft state", 'canBlock', ({ nodes }, { seats }) => {
  const listed = { nodes: specsOf(nodes) }
  const voting = nodes.filter((_, k) => seats[k]?.is === 'in')
  const found = membershipFindings(
    listed,
    nodes.flatMap(({ spec, raftMembers: named }) => {
      const members = ifKnown(named) ?? []
      return members.length === 0 ? [] : [{ by: spec.name, members }]
    }),
  )
  if (found.some(isDisagreement)) return found
  // A Raft state that cannot be read must not hide an outdated runbook.
  const configured = voting.flatMap(({ spec, settings, raftMembers: named }) => {
    const raft = ifKnown(settings)?.config.raft
    return raft === undefined || ifKnown(named)?.length ? [] : [{ by: spec.name, members: membersIn(raft) }]
  })
  const unlisted = configured.length < voting.length ? [] : unlistedFindings(listed, configured)
  if (unlisted.length === 0) for (const node of voting) known(node.raftMembers)
  return [...found, ...unlisted]
})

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
  const odd = named
    .filter((one) => !agree(one, usual))
    .map(({ by, members }) =>
      blocks('raft-members-differ', by, {
        what: 'its Raft directory lists different members than the rest of the cluster does',
        why: 'in an election it counts the votes of the wrong members',
        cure: evha('repair', { node: by }),
        evidence: `${members.join(', ')} here, ${usual.members.join(', ')} on ${usual.by}`,
      }),
    )
  return [...unlistedFindings(runbook, named), ...odd]
}

function unlistedFindings(runbook: Listed, named: readonly Named[]): Finding[] {
  const [usual, unlisted] = [usualIn(named), unlistedMembers(runbook, named)]
  if (usual === undefined || unlisted.length === 0) return []
  return [
    blocks('members-unlisted', everyNode, {
      what: `the cluster has members that the runbook does not name: ${unlisted.join(', ')}`,
      why: 'evha would count the majority wrongly, and would shut those members out of the proxies',
      cure: cureOfUnlisted(unlisted),
      evidence: `${usual.by} lists ${usual.members.join(', ')}`,
    }),
  ]
}

/** Where the runbook differs from the list that most of these nodes have. */
export function disagreements(runbook: Listed, named: readonly Named[]): Finding[] {
  const usual = usualIn(named)
  const listed = raftMembers(runbook)
  if (usual === undefined || !listed.some((one) => usual.members.includes(one))) return []
  const strangers = runbook.nodes.filter((_, k) => !usual.members.includes(listed[k] ?? ''))
  return [
    ...unlistedFindings(runbook, named),
    ...strangers.map(({ name }) => notAMember(name, usual, runbook)),
  ]
}
