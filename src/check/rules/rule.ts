import { everyNode, type Finding } from '../../step-kit/finding.ts'
import type { Roster, Seat } from '../roster.ts'
import type { ChainSnapshot, Snapshot } from '../snapshot.ts'

/** One subject of a rule. `judge` throws NotChecked when it needs a value that is unknown. */
export interface Case {
  readonly host: string
  judge(): readonly Finding[]
}

/** A pure function from a snapshot to findings. */
export interface Rule<S extends ChainSnapshot = Snapshot> {
  /** What it checks, as a noun. */
  readonly checks: string
  /** A cluster is not healthy while such a rule is not checked. */
  readonly canBlock: boolean
  cases(snapshot: S, roster: Roster): readonly Case[]
}

type Kind = 'canBlock' | 'onlyWarns'

/** A rule about the cluster. */
export const ofCluster = <S extends ChainSnapshot = Snapshot>(
  checks: string,
  kind: Kind,
  judge: (snapshot: S, roster: Roster) => readonly Finding[],
): Rule<S> => ({
  checks,
  canBlock: kind === 'canBlock',
  cases: (snapshot, roster) => [{ host: everyNode, judge: () => judge(snapshot, roster) }],
})

/** A rule about each node. A lost host has a finding that blocks, and nothing to judge. */
export const ofEachNode = <S extends ChainSnapshot = Snapshot>(
  checks: string,
  kind: Kind,
  judge: (node: S['nodes'][number], seat: Seat, snapshot: S, roster: Roster) => readonly Finding[],
): Rule<S> => ({
  checks,
  canBlock: kind === 'canBlock',
  cases: (snapshot, roster) =>
    snapshot.nodes.flatMap((node, k) => {
      const seat = roster.seats[k]
      if (seat === undefined || seat.is === 'hostLost') return []
      return [{ host: node.spec.name, judge: () => judge(node, seat, snapshot, roster) }]
    }),
})
