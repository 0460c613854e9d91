import type { FoundCluster } from '../../cluster/found.ts'
import type { CopiedClient } from '../../evm/client-copy/place.ts'
import type { MeshFact } from '../../evm/mesh/facts.ts'
import type { CopyFacts } from '../../host/copy/store-list.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import type { Notes } from '../../traffic/facts.ts'
import type { ClientNeed } from './client-diagnosis.ts'

/** The options of `evha repair`, as plain JSON in the journal's header. */
export interface AskedRepair {
  readonly node: string
  /** Other members that are away and need not be waited for. */
  readonly without: readonly string[]
  /** `evha watch` has begun it, so no person has read the diagnosis. */
  readonly isUnattended?: true
}

/** What a member needs; each cure includes those before it. */
export type Cure = 'start' | 'raft' | 'store' | 'client'

/** What is wrong with a member, and the smallest cure. */
export interface Diagnosis {
  /** A clause: `its Raft directory is gone`. */
  readonly says: string
  readonly cure: Cure
  /** Its node has logged an error, so after a start that fails a watcher tries no stronger cure. */
  readonly hasError?: true
  /** Its node runs and is out, so a start must first end it. */
  readonly restarts?: true
  /** Its unit and evnode.yaml are made a member's again, before the cure. */
  readonly restores?: true
  /** Its store and Raft directory are given to the user of its unit, before the cure. */
  readonly givesFiles?: true
  /** It gets the passphrase of another member, before the cure. */
  readonly getsPassphrase?: true
  /** What its execution client needs; absent when it needs nothing. */
  readonly client?: ClientNeed
  /** How many blocks its execution client lacks; absent on a chain without clients. */
  readonly replays?: number
}

/** The results of a repair's steps. Plain JSON without secrets, because it goes into the journal. */
export interface RepairFacts extends CopyFacts {
  /** The cluster by the good members; user and passphrase file are from the member's own unit. */
  check: FoundCluster & CopyFacts['check'] & { readonly installedClient?: CopiedClient }
  /** `copyOn`: the node whose host has the data for its execution client. */
  weighRepair: GateEvidence &
    Diagnosis & {
      readonly copyOn?: string
      /** Why a trial start has failed with its changed files. */
      readonly refusal?: string
    }
  /** `lacks`: the smallest cure for its missing files. */
  holdMember: { readonly isHeld: boolean; readonly lacks: Cure }
  copyStore: {
    readonly from: string
    readonly bytes: number
    /** Where its own store lies now; '' when it had none. */
    readonly keptAt: string
  }
  healClient: {
    /** Its newest block at the end of the catching up. */
    readonly head: number
    readonly bytes: number
    /** Where its own data lies now; '' when it kept it. */
    readonly keptAt: string
  }
  layRaft: { readonly stamp: string }
  startMember: { readonly invocation: string }
  seeBack: {
    readonly isBack: boolean
    /** Why it is not back; '' when it is. */
    readonly why: string
    /** The cures already used in this run. */
    readonly tried: readonly Cure[]
    /** This run has replaced the data of its execution client. */
    readonly hasNewClient?: true
    readonly voting: readonly string[]
    readonly head: number
  }
  letGo: Notes & { readonly leftBehind: readonly string[]; readonly mesh?: MeshFact }
}
