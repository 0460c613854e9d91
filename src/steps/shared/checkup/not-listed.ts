import type { RaftConfig } from '../../../evnode/config/config.ts'
import { isIn, type MemberStatus } from '../cluster/members.ts'
import { blocks, type Finding } from '../finding.ts'
import { raftMembers } from '../host/members.ts'
import { membersIn } from './cluster-findings.ts'

/** Nodes of the runbook that are no members of the running cluster. */
export interface NotListed {
  readonly names: ReadonlySet<string>
  readonly findings: readonly Finding[]
}

const nothing: NotListed = { names: new Set(), findings: [] }

/**
 * Compares the runbook with the members that a running node lists. A node that left the cluster, or never was in it,
 * must neither be started nor be repaired: its old Raft directory would disturb the members.
 */
export function notListed(
  seen: readonly MemberStatus[],
  raftOf: (name: string) => RaftConfig | undefined,
): NotListed {
  const idOf = ({ host: { spec } }: MemberStatus) => raftMembers({ nodes: [spec] })[0] ?? ''
  for (const one of seen.filter(isIn)) {
    const raft = raftOf(one.host.spec.name)
    const members = raft === undefined ? [] : membersIn(raft)
    // Where the cluster names its nodes in another way than the runbook, the lists cannot be compared.
    if (!members.includes(idOf(one))) continue
    const names = seen
      .filter((other) => !isIn(other) && !members.includes(idOf(other)))
      .map(({ host }) => host.spec.name)
    return {
      names: new Set(names),
      findings: names.map((name) =>
        blocks(
          name,
          'it is no member of the cluster, but the runbook names it',
          'the members do not count its vote; do not start it',
          '`evha replace RUNBOOK` makes it a member; if it is not to be one, take it out of the runbook',
          `${one.host.spec.name} lists ${members.join(', ')}`,
        ),
      ),
    }
  }
  return nothing
}
