import type { Decision } from '../../base/names.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import type { PoolsFact } from './evm/mesh/facts.ts'
import type { Notes, SeenUsers } from './traffic/facts.ts'
import type { Downtime, Opening, PredictedPart, Replay } from './window-figures.ts'

/** A block as the run records it. */
export interface Head {
  readonly height: number
  /** base64 of the block hash. */
  readonly hash: string
}

/** The state of a node's execution client at one inspection. */
export interface ClientStand {
  /** Number of its newest block; null when it did not answer. */
  readonly height: number | null
  /** Hash of the compared block, hex with 0x; null when the client did not return it. */
  readonly hash: string | null
  /** What is wrong with it, one sentence; '' when it holds the chain. */
  readonly why: string
}

/** The clients of several nodes, by name. */
export type ClientStands = Readonly<Record<string, ClientStand>>

/** The cost of the last pass while the chain ran; the window's copy is of the same kind. */
export interface LastPass {
  readonly lastPassBytes: number
  readonly lastPassMs: number
  readonly manifestMs: number
  /** When the pass ended, ISO. */
  readonly at: string
  /** The invocation of the source's unit then; absent in older journals. */
  readonly invocation?: string
  /** The number of tables in the source's store; absent in older journals. */
  readonly tables?: number
}

/** The state of the execution clients at the end of a warm-up. */
export interface WarmedUp {
  /**
   * The slowest client's time for a block while it caught up, with all delays, ms; null when no client had to catch up.
   */
  readonly msPerBlock: number | null
  /** The median client's time without delays; absent in older journals. */
  readonly usualMsPerBlock?: number | null
  /** Newest block of each peer's client, by node name. */
  readonly heads: Readonly<Record<string, number>>
}

/** What a node replayed to its execution client before it made a block. */
export interface Replayed {
  readonly blocks: number
  readonly tookMs: number
}

/** The result of copying the data of execution clients. */
export interface CopiedClients {
  /** The bytes moved to all of them together. */
  readonly bytes: number
  /** Newest block of each client when it first answered on its copy, by node name. */
  readonly heads: Readonly<Record<string, number>>
}

/** When the members' units were tried, and which units. */
export interface UnitTrial {
  /** ISO. */
  readonly at: string
  /** sha256 of each tried unit, by node name. */
  readonly units: Readonly<Record<string, string>>
}

/**
 * The chain as the first step of a run finds it. The `check` of every procedure returns it, because the watch needs it.
 */
export interface SeenChain {
  readonly chainId: string
  readonly proposerAddress: string
  /** For display, without anything that may be a key; a query to DA uses the node's own address. */
  readonly daAddress: string
  readonly daNamespace: string
  readonly blockTimeMs: number
  /** How often a producer takes transactions from its application; absent in older journals and for a new chain. */
  readonly scrapeIntervalMs?: number
  /** How often it makes a block without transactions; absent on a chain that is not lazy, and in older journals. */
  readonly lazyIntervalMs?: number
  readonly standIn: boolean
  /** The client of the source by the flags of its unit, URLs without a login; absent on a chain without clients. */
  readonly execution?: ExecutionClient
  /** The provider of the KMS that holds the key; absent for a key file. */
  readonly kms?: string
}

/** The results of every step. Plain JSON without secrets, because it goes into the journal. */
export interface Facts {
  check: SeenChain & {
    readonly initialHeight: number
    readonly head: number
    /** sha256 over the settings that decide how the node behaves, without places, keys and addresses. */
    readonly settingsSha256: string
    readonly binarySha256: string
    /** The output of its `version`; absent in older journals. */
    readonly version?: string
    readonly genesisSha256: string
    readonly dataBytes: number
    /** Digests of the files that abort must find unchanged on the source. */
    readonly sourceConfigSha256: string
    readonly sourceUnitSha256: string
    readonly sourceUnitFile: string
    /** Drop-ins of the source's unit at that time, absolute paths. */
    readonly sourceDropIns: readonly string[]
    /** The service user of the live unit; empty for root. */
    readonly user: string
    /** The passphrase file of the live unit; empty when it names none. */
    readonly passphraseFile: string
    /** Where the live node reads its key, when that is not the usual place below its home. */
    readonly signerFile?: string
    readonly rttMaxMs: number | null
    /** The decision file on the source at that time, `absent` when there was none; missing in older journals. */
    readonly decision?: string
  }
  preparePeers: {
    readonly peerIds: Readonly<Record<string, string>>
    readonly configSha256: Readonly<Record<string, string>>
    readonly unitSha256: Readonly<Record<string, string>>
    readonly diff: Readonly<Record<string, readonly string[]>>
    readonly timing: string
  }
  copySigner: { readonly sha256: string; readonly copiedTo: readonly string[] }
  seedData: LastPass & {
    readonly bytes: number
    readonly passes: number
    /** How the execution clients were led to the head; absent on a chain without clients. */
    readonly warmedUp?: WarmedUp
    /** Absent when the runbook asks for no copy of a client's data. */
    readonly copiedClients?: CopiedClients
  }
  smoke: {
    readonly stamp: string
    /** From the start to a Raft directory that names the members, per node, with the commands before the node. */
    readonly startMs: Readonly<Record<string, number>>
    /** Absent in older journals. */
    readonly tried?: UnitTrial
    /** The nodes that have signed with the KMS. */
    readonly signed?: readonly string[]
  }
  weighCutover: GateEvidence &
    Notes & {
      readonly predictedMs: number
      readonly predictedP95Ms: number
      readonly parts: readonly PredictedPart[]
      readonly pass: LastPass
      /** Absent where the store has few tables. */
      readonly opening?: Opening
      readonly warmedUp?: WarmedUp
      /** Absent in older journals. */
      readonly tried?: UnitTrial
      /** The height of DA; null when it did not answer, absent in older journals. */
      readonly daHeight?: number | null
      /** What one question to the slowest DA node takes a host; absent in older journals. */
      readonly daAnswerMs?: number
      /** Absent on a chain without execution clients, and in older journals. */
      readonly mesh?: PoolsFact
    }
  arm: {
    readonly epoch: number
    readonly bootIds: Readonly<Record<string, string>>
    readonly daHeight: number | null
  }
  fence: {
    /** The head when the fence was in place. */
    readonly noted: Head
    readonly invocation: string
  }
  stopSource: {
    /** N, the last height of the single sequencer. */
    readonly height: number
    /** The source's clock in epoch ms, just before the stop and just after the exit. */
    readonly stopAtMs: number
    readonly exitAtMs: number
    /** The head whose hash was read right before the stop: N or a block below. Absent when none was read. */
    readonly noted?: Head
    /** The exit by the workstation's clock, accurate to half a round trip. */
    readonly exitHereMs?: number
  }
  finalSync: { readonly bytes: number; readonly files: number }
  proveEqual: {
    readonly equal: readonly string[]
    readonly different: Readonly<Record<string, string>>
    readonly manifestSha256: string
    /** systemd's message when it refused to start the fenced unit. */
    readonly refusal: string
    /** Every execution client compared with block N of the source's; absent on a chain without clients. */
    readonly clients?: ClientStands
    /** What the nodes to be started have to replay to their clients; absent in older journals too. */
    readonly replay?: Replay
  }
  warmPeers: {
    readonly warm: readonly string[]
    readonly started: Readonly<Record<string, NodeStart>>
    /** The transactions in the queue of the source's store, or why that is unknown; absent in older journals. */
    readonly queued?: number | { readonly unknown: string }
  }
  /** `roundAtMs`: when the round over all hosts behind it began, epoch ms; null in older journals. */
  weighCommit: GateEvidence & Notes & { readonly roundAtMs: number | null }
  decide: { readonly decision: Decision }
  readDecision: { readonly decision: Decision }
  startQuorum: {
    readonly quorum: readonly string[]
    readonly last: string
    /** By the clock of its host, epoch ms; 0 when the start was not seen. */
    readonly startedAtMs: number
    /** When the workstation learned of it, by its own clock. */
    readonly startedHereMs?: number
  }
  startRest: { readonly started: readonly string[] }
  verifyElection: Verified &
    SeenUsers & {
      /**
       * The blocks that the first leader replayed to its client while the chain was down; absent when there were none.
       */
      readonly replayed?: Replayed
    }
  soak: Verified & {
    /** At the end the watch has read DA up to its head. */
    readonly daChecked: boolean
    /** Absent when the blocks showed nothing amiss, and in older journals. */
    readonly onlyEmpty?: OnlyEmpty
  }
  /** `voting` is absent in journals of earlier releases. */
  weighFinish: GateEvidence & Notes & { readonly voting?: readonly string[] }
  finish: { readonly leftBehind: readonly string[] }
  stopWriters: { readonly unreached: readonly string[] }
  killCopies: Record<string, never>
  revokePermits: { readonly unreached: readonly string[] }
  stopRaft: { readonly unreached: readonly string[] }
  /** Peers that did not answer at the end of the way back; absent when an earlier evha went that way. */
  disarm: { readonly unreached?: readonly string[] }
  returnDecision: { readonly decision: Decision }
  checkConfigs: Record<string, never>
  unfence: Record<string, never>
  startSource: { readonly heightBefore: number | null }
  seeBlock: { readonly height: number; readonly standstill?: Downtime } & ClientsBack & SeenUsers
  tidy: { readonly leftBehind: readonly string[] }
  weighRollback: GateEvidence & {
    /** When it was weighed, epoch ms; identifies this rollback of the run. Absent in older journals. */
    readonly atMs?: number
    /** DA as it was read while the cluster ran; absent when it did not answer, and in older journals. */
    readonly da?: {
      /** The first and the last DA height that was read. */
      readonly from: number
      readonly upTo: number
      /** The highest block of this chain there; 0 without blocks. */
      readonly highest: number
    }
  }
  stopAll: { readonly unreached: readonly string[] }
  forbidRaft: { readonly forbidden: readonly string[] }
  rankStores: {
    readonly heights: Readonly<Record<string, number>>
    /** The highest height that may have been signed, by stores, logs, DA and the run's own notes. */
    readonly target: number
    readonly best: string
    /**
     * The sources that the operator chose to do without, as sentences: then the target is only the end of the best
     * store.
     */
    readonly without?: readonly string[]
  }
  weighUnseen: GateEvidence & {
    /** The stores from which the rollback would continue; null when it cannot continue at all. */
    readonly ranked: Facts['rankStores'] | null
  }
  startAgain: { readonly started: readonly string[] }
  restoreBest: { readonly from: string; readonly height: number }
  moveRaftDirs: { readonly moved: readonly string[] }
  startSingle: { readonly heightBefore: number }
  seeSingleBlock: {
    readonly height: number
    readonly standstill?: Downtime
    readonly helpers?: readonly string[]
  } & ClientsBack &
    SeenUsers
}

/** The state of the execution clients after a way back; both absent on a chain without clients. */
export interface ClientsBack {
  readonly clients?: ClientStands
  /** The single sequencer's client was ahead of its store, and the node took it back by itself. */
  readonly takenBack?: { readonly from: number; readonly to: number }
}

/** The chain had transactions up to the cutover, and the cluster's blocks have none. */
export interface OnlyEmpty {
  /** So many of the single sequencer's last `blocksBefore` blocks had transactions. */
  readonly fullBefore: number
  readonly blocksBefore: number
  /** The cluster's newest blocks that were read; all are empty. */
  readonly blocksAfter: number
}

/** What a gate shows, and the digest of the fields to which an approval is bound. */
export interface GateEvidence {
  /** Hosts that the operator must name as lost; without their names an approval does not count. */
  readonly lost?: readonly string[]
  readonly digest: string
  readonly evidence: readonly (readonly [label: string, value: string])[]
}

/** A start of the node, by its host's clock; `startedHereMs` is when the workstation learned of it, by its own. */
export interface NodeStart {
  readonly invocation: string
  readonly startedHereMs?: number
  readonly startedAtMs: number
  /** When its Raft part was up, by its log, or by the inspection that saw it. */
  readonly raftStartedAtMs: number
}

/** The state of the cluster when it was checked. */
export interface Verified {
  /** '' while the nodes agree on no leader but blocks come. */
  readonly leader: string
  readonly voting: readonly string[]
  readonly notVoting: Readonly<Record<string, string>>
  readonly hashContinuity: boolean
  readonly firstClusterHeight: number
  readonly lastBlockTimeMs: number
  readonly firstBlockTimeMs: number
  readonly head: number
  /** The members' execution clients compared with the first block of the cluster; absent on a chain without clients. */
  readonly clients?: ClientStands
}
