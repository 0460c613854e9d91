import type { Decision } from '../../base/names.ts'
import type { DaPlace } from '../../chain/da/places.ts'
import type { PoolsFact } from '../../evm/mesh/facts.ts'
import type { MeasuredPace } from '../../evnode/config/block-pace.ts'
import type {
  ClientStands,
  ClientsBack,
  CopiedClients,
  GateEvidence,
  Head,
  KeptEdits,
  NodeStart,
  PredictedPace,
  RankedStores,
  Replayed,
  SeenSingle,
  Smoke,
  Verified,
  WarmedUp,
} from '../../step-kit/facts.ts'
import type { Step, StepContext, StepsOf } from '../../step-kit/step.ts'
import type { Downtime, Opening, PredictedPart, Replay, StopTrial } from '../../step-kit/window-figures.ts'
import type { Notes, SeenUsers } from '../../traffic/facts.ts'

export type MigrationContext = StepContext<MigrationFacts>
export type MigrationStep<K extends keyof MigrationFacts> = Step<K, MigrationFacts>
export type MigrationSteps = StepsOf<MigrationFacts>

/** The results of every step. Plain JSON without secrets, because it goes into the journal. */
export interface MigrationFacts {
  /** `daPolls`: the members that are to poll DA. It, `daPlaces` and `pace` are absent in older journals. */
  check: SeenSingle & {
    readonly pace?: PredictedPace
    readonly daPolls?: readonly string[]
    readonly daPlaces?: readonly DaPlace[]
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
  smoke: Smoke
  weighCutover: GateEvidence &
    Notes & {
      readonly predictedMs: number
      readonly predictedP95Ms: number
      readonly parts: readonly PredictedPart[]
      readonly pass: LastPass
      /** Absent where the store has few tables. */
      readonly opening?: Opening
      /** Absent in older journals. */
      readonly stopTrial?: { readonly binarySha256: string; readonly seen: StopTrial }
      readonly warmedUp?: WarmedUp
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
    /** When the pause of the source's submissions to DA began, and how long evha had waited for it; absent in older journals. */
    readonly daPause?: { readonly atMs: number | null; readonly waitedMs: number }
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
  soak: Verified &
    KeptEdits & {
      /** At the end the watch has read DA up to its head. */
      readonly daChecked: boolean
      /** Absent when the blocks showed nothing amiss, and in older journals. */
      readonly onlyEmpty?: OnlyEmpty
    }
  /** `voting` is absent in journals of earlier releases. */
  weighFinish: GateEvidence &
    Notes &
    SeenUsers & { readonly voting?: readonly string[]; readonly pace?: MeasuredPace }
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
  seeBlock: { readonly height: number; readonly standstill?: Downtime } & ClientsBack & KeptEdits & SeenUsers
  tidy: { readonly leftBehind: readonly string[] } & KeptEdits
  weighRollback: GateEvidence & {
    /** Absent in older journals. */
    readonly single?: SingleFiles
    /** These two only go from `apply` to `verify`. */
    readonly muteStores?: Readonly<Record<string, string | null>>
    readonly stoppedAt?: number
    /** When the gate was prepared, epoch ms; identifies this rollback of the run. Absent in older journals. */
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
  stopAll: {
    readonly unreached: readonly string[]
    /** The members whose stores keep finality; absent when evha did not see the cluster before its stop. */
    readonly readDa?: readonly string[]
  }
  forbidRaft: { readonly forbidden: readonly string[] }
  rankStores: RankedStores
  weighUnseen: GateEvidence & {
    /** The stores from which the rollback would continue; null when it cannot continue at all. */
    readonly ranked: RankedStores | null
  }
  startAgain: { readonly started: readonly string[] }
  restoreBest: { readonly from: string; readonly height: number }
  moveRaftDirs: { readonly moved: readonly string[] }
  startSingle: { readonly heightBefore: number }
  seeSingleBlock: {
    readonly height: number
    readonly standstill?: Downtime
    readonly helpers?: readonly string[]
    /** Sentences about the secrets that stay on the peers. Absent in a run of a release that removed none. */
    readonly secrets?: readonly string[]
  } & KeptEdits &
    ClientsBack &
    SeenUsers
}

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

/** The chain had transactions up to the cutover, and the cluster's blocks have none. */
export interface OnlyEmpty {
  /** So many of the single sequencer's last `blocksBefore` blocks had transactions. */
  readonly fullBefore: number
  readonly blocksBefore: number
  /** The cluster's newest blocks that were read; all are empty. */
  readonly blocksAfter: number
}

/** What becomes of the edits to the source's files as a member. */
export interface SingleFiles {
  /** The keys of evnode.yaml whose new values the single sequencer gets. */
  readonly carried: readonly string[]
  /** evha has added `syncwrites`, whose key is among those. */
  readonly syncsWrites?: true
  /** The edited files that a rollback replaces. */
  readonly edited: readonly string[]
  /** The sha256 of each version that is no edit, by path. */
  readonly known: Readonly<Record<string, readonly string[]>>
}
