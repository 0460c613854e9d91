import type { FoundCluster } from '../../cluster/found.ts'
import type { ClusterPeers } from '../../cluster/member/peers.ts'
import type { ChosenImages } from '../../cluster/member/version/choose-images.ts'
import type { AskedVersion } from '../../cluster/member/version/install-binary.ts'
import type { AskedClient, NewClients } from '../../cluster/member/version/install-clients.ts'
import type { Turn } from '../../cluster/turn.ts'
import type { GateEvidence, KeptEdits } from '../../step-kit/facts.ts'
import type { SeenUsers } from '../../traffic/facts.ts'

/** The options of `evha restart`, as plain JSON in the journal's header. */
export interface AskedRestart extends AskedVersion {
  /** Settings of evnode.yaml by their dotted keys. */
  readonly config?: Readonly<Record<string, string>>
  /** A file of the workstation with the new passphrase of the key. */
  readonly passphraseFile?: string
  /** Each host reboots. */
  readonly reboot?: true
  /** Only this member is restarted, and afterwards another one leads. */
  readonly node?: string
  /** This member is elected, and only the former leader is restarted. */
  readonly leader?: string
  /** These members are down, and are left as they are. */
  readonly without?: readonly string[]
  /** Each execution client is restarted, with these changes. */
  readonly client?: AskedClient
  /** All members stop at one height; with `halt` they start only after another gate. */
  readonly together?: true
  readonly halt?: true
}

export const askedOf = ({ asked }: { readonly asked: unknown }) => (asked ?? {}) as AskedRestart

export function hasNewBuild(context: { readonly asked: unknown }): boolean {
  const { binary, image } = askedOf(context)
  return (binary ?? image) !== undefined
}

export type KeyFiles = readonly [key: string, passphrase: string]

/** The restart of one node. */
export interface RestartedNode {
  readonly node: string
  /** It led before its restart. */
  readonly led: boolean
  /** The longest time between two blocks, from right before its restart until it was back. */
  readonly gapMs: number
  /** From the restart until every node voted again; null when another process had restarted it. */
  readonly allVotingMs: number | null
  /** False when the next leader did not submit its blocks to DA in time. */
  readonly ok: boolean
}

/** The results of a restart's steps. Plain JSON without secrets, because it goes into the journal. */
export interface RestartFacts {
  /** `keyFiles`: by node, when the passphrase changes. */
  check: FoundCluster & { readonly keyFiles?: Readonly<Record<string, KeyFiles>> }
  layNew: NewClients & {
    readonly images?: ChosenImages
    /** The nodes get new files with the restart. */
    readonly isNew: boolean
    /** Changed lines of each node's evnode.yaml; absent when nothing changes. */
    readonly diff: Readonly<Record<string, readonly string[]>>
    /** The nodes whose unit sets one of those settings by a flag. */
    readonly units?: readonly string[]
    /** Whether each node is to poll DA; absent in older journals. */
    readonly daPolls?: Readonly<Record<string, boolean>>
    /** Present when former members are to leave each `p2p.peers`. */
    readonly peers?: ClusterPeers
    /** The new files differ only in whether the nodes poll DA. */
    readonly isOnlyPolling?: true
    /** The guard has held each new build back on a throwaway cluster. Without this the live cluster tests the build. */
    readonly isGuardTested?: true
  }
  /** `daAnswerMs`: what an answer of the slowest DA node takes. `provesBuild`: the gate has announced a test of the present build on the live cluster. `arms`: the stop of all members gets dead-man switches. All are absent in older journals. */
  weighRestart: GateEvidence & {
    readonly daAnswerMs?: number
    readonly provesBuild?: true
    readonly arms?: true
  }
  /** `bootId`: of a host that is to reboot. */
  chooseNode: Turn & { readonly bootId?: string }
  restartNode: { readonly node: string; readonly askedAtMs: number | null }
  /** `healthyAtMs` only goes from `apply` to `verify`. */
  seeBack: { readonly nodes: readonly RestartedNode[]; readonly healthyAtMs?: number } & SeenUsers
  /** `needsRepair`: the new files have computed another state, on which the old ones fail too. */
  putOldBack: { readonly node: string; readonly needsRepair?: true }
  haltAll: { readonly height: number; readonly leader: string }
  swapAll: { readonly halts: boolean }
  weighStart: GateEvidence
  startAll: { readonly nodes: readonly RestartedNode[] } & SeenUsers
  startOld: { readonly leftBehind: readonly string[] }
  clearUp: { readonly leftBehind: readonly string[] } & KeptEdits
}
