import type { FoundCluster } from '../../cluster/found.ts'
import type { ClusterPeers } from '../../cluster/member/peers.ts'
import type { MeshFact } from '../../evm/mesh/facts.ts'
import type { CopyFacts } from '../../host/copy/store-list.ts'
import type { GateEvidence, KeptEdits } from '../../step-kit/facts.ts'
import type { Notes, SeenUsers } from '../../traffic/facts.ts'

/** The members before and after, by their names in the runbook. */
export interface Change {
  readonly stays: readonly string[]
  readonly comes: readonly string[]
  /** Members that are no longer in the runbook, as Raft lists them: `NAME@HOST:PORT`. */
  readonly leaves: readonly string[]
  /** For a node that comes with the host and the files of a leaver: that leaver. */
  readonly moved?: Readonly<Record<string, string>>
}

/** The results of a replacement's steps. Plain JSON without secrets, because it goes into the journal. */
export interface ReplaceFacts extends CopyFacts {
  /** The cluster by the members that stay. `newDa`: those of them that get the runbook's DA, and whether each is to poll it. */
  check: FoundCluster &
    CopyFacts['check'] &
    Change & { readonly daAnswerMs?: number; readonly newDa?: Readonly<Record<string, boolean>> }
  /** `peers` is absent in older journals. Such a run keeps the files that it has prepared. */
  layNew: { readonly laid: readonly string[]; readonly peers?: ClusterPeers }
  copyStore: { readonly bytes: number }
  stageMembers: { readonly stamp: string }
  weighReplace: GateEvidence & Notes
  /** The epoch in which the dead-man switches were armed. */
  arm: { readonly epoch: number }
  stopMembers: {
    /** The last block of the old members, which all members in `full` have. */
    readonly height: number
    readonly full: readonly string[]
  }
  /** Members that wait for the source's decision: with it they are a quorum of either list, without it of neither. */
  startWaiting: { readonly waits: readonly string[] }
  /** The first members of the new cluster. */
  goOver: { readonly over: readonly string[] }
  settle: {
    /** The decision is for the new list, so the way leads forward. */
    readonly isOver: boolean
    readonly over: readonly string[]
    /** How often the switch went back to the old list. */
    readonly times: number
  }
  seeNew: { readonly producing: readonly string[] }
  joinRest: SeenUsers & {
    readonly leader: string
    readonly voting: readonly string[]
    readonly head: number
    /** The longest time between two blocks, starting with the last one before the switch. */
    readonly gapMs: number
    readonly mesh?: MeshFact
  }
  tidy: { readonly leftBehind: readonly string[] } & KeptEdits
  takeAway: KeptEdits
}
