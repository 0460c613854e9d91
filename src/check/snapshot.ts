// What evha has measured on a cluster at one time. It is plain data, so the rules can be tested on a recorded one.

import type { DaAnswers } from '../chain/da/answers.ts'
import type { Oversized } from '../chain/da/oversized.ts'
import type { DaFollowing } from '../chain/da/polling.ts'
import type { Limit } from '../chain/da/request-limit.ts'
import type { Spending } from '../chain/da/spending.ts'
import type { Late } from '../chain/da/stalls.ts'
import type { ConfigDamage } from '../cluster/member/own-config.ts'
import type { Reason } from '../cluster/members.ts'
import type { NodeConfig } from '../evnode/config/config.ts'
import type { MeasuredLink } from '../evnode/config/timing.ts'
import type { RefusedStart } from '../evnode/log/ending.ts'
import type { RefusedBlock } from '../evnode/log/state-seen.ts'
import type { Binary } from '../host/binary.ts'
import type { GuardStatus } from '../host/guard/guard-status.ts'
import type { ChangedFiles, LostFile } from '../host/guard/lost-start-files.ts'
import type { Unmeasured } from '../host/measured.ts'
import type { TriedPlace } from '../host/places/places.ts'
import type { HostResources } from '../host/resources.ts'
import type { UnitState } from '../host/systemd/systemd.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import type { SeenChain } from '../step-kit/facts.ts'
import type { Finding } from '../step-kit/finding.ts'
import type { BlockPace } from './block-pace.ts'
import type { Measured } from './measured.ts'
import type { ClosedLink } from './preflight/links.ts'
import type { Unmounted } from './preflight/mounts.ts'

/** The quick part: who votes, and whether blocks come. */
export interface Standing {
  /** Epoch ms, by this workstation's clock. */
  readonly atMs: number
  readonly source: string
  readonly pace: ChainPace
  readonly nodes: readonly NodeStanding[]
}

export interface ChainPace {
  readonly blockTimeMs: number
  /** The chain is lazy or slow, so it may be healthy without a block while evha watches. */
  readonly mayRest: boolean
}

export interface NodeStanding {
  readonly spec: NodeSpec
  /** Unknown for a host that is up and too slow to answer. */
  readonly status: Measured<Status>
  readonly log: Measured<LogSummary>
  /** The same node some blocks later. */
  readonly later: Measured<Later>
  /** Its Raft log does not get the newest block. */
  readonly isCutOff: Measured<boolean>
}

export interface Status {
  /** null: evha cannot log in. */
  readonly unit: UnitState | null
  readonly height: number | null
  readonly isLeader: boolean
  readonly reason: Reason | null
  /** What the login met. */
  readonly refusal?: string
}

export interface Later {
  readonly height: number | null
  /** Its process is still the one of the first inspection. */
  readonly hasStayedUp: boolean
}

/** Times are by the host's own clock. */
export interface LogSummary {
  readonly refuses: RefusedBlock | null
  /** The last error that ended it, unless it has worked since; else ''. */
  readonly error: string
  /** How its last process has failed, by its last output and by systemd, unless that process logged the error. */
  readonly ending?: string
  /** Its last start has ended before the node ran. */
  readonly refusedStart?: RefusedStart
  /** The last block that its present process has made; 0 without one. */
  readonly produced: number
  /** The first such block; absent when the log does not reach back to its election. */
  readonly ledFrom?: number
  /** Its present process has lately logged a failed submission to DA. */
  readonly hasDaError?: true
  /** Its present process has run for at least this long. */
  readonly upMs: number
  /** The time from each of its recent starts to the next one, the newest last. */
  readonly livesMs: readonly number[]
  /** How many of these processes in a row, up to the newest, ended with an error. */
  readonly crashes: number
  /** How long ago it lost the lead without a stop or a hand-over, for each such time. */
  readonly leadLostAgoMs: readonly number[]
  /** It has lately given up on a block that no blob can hold. */
  readonly hasOversized?: true
  /** When its guard ended it, as epoch ms, for each such time. */
  readonly endedByGuardAtMs?: readonly number[]
}

/** The standing, and the members' blocks compared. A gate judges this much. */
export interface ChainSnapshot extends Standing {
  readonly chains: Measured<Chains>
}

export interface Chains {
  /** Each height of this range was compared. */
  readonly from: number
  readonly to: number
  /** How many heights since the last check lie below the range. */
  readonly skipped: number
  /** The heights at which members have different blocks, the lowest first, with each member's hash. */
  readonly differences: readonly {
    readonly height: number
    readonly hashes: Readonly<Record<string, string>>
  }[]
}

export interface Snapshot extends ChainSnapshot {
  readonly spending?: Spending
  /** From earlier checks. */
  readonly diskUse?: DiskUse
  readonly nodes: readonly NodeSnapshot[]
  readonly outcomes: Outcomes
  /** Absent unless the members' logs show such a block. */
  readonly oversized?: Oversized
  readonly isAutoTiming: boolean
  /** How long the inspection of the hosts' clocks took. */
  readonly clocksMs: number
  readonly closedLinks: Measured<readonly ClosedLink[]>
  readonly roundTrips: Measured<readonly MeasuredLink[]>
  /** The address that signs the next block; '' from a node that is too old to name it. */
  readonly proposer: Measured<string>
  readonly onDa: Measured<OnDa>
  readonly daHeights: Measured<DaHeights>
  /** The downtime by forced inclusion if a member were elected now. */
  readonly forced: Measured<readonly (readonly [name: string, ms: number])[]>
  /** Execution clients, proxies and users' connections. The code that a migration's preflight uses judges them. */
  readonly clients: Measured<readonly Finding[]>
  readonly route: Measured<readonly Finding[]>
  readonly ports: Measured<readonly Finding[]>
  readonly users: Measured<readonly Finding[]>
  readonly updates: Measured<readonly Finding[]>
}

/** What users get. */
export interface Outcomes {
  /** null unless the blocks are slower than their block time. */
  readonly slow: Measured<BlockPace | null>
  readonly unserved: Measured<readonly Unserved[]>
  /** The leader's newest error, read only beside a bad outcome; '' when it has logged none, and null when it is unread. */
  readonly leaderError: string | null
}

/** A proxy at which a request reached no node that serves it. */
export interface Unserved {
  readonly proxy: string
  readonly seen: string
  /** The members that every proxy can connect to. */
  readonly reached: readonly string[]
}

export interface NodeSnapshot extends NodeStanding {
  readonly settings: Measured<MemberSettings>
  /** The members that its Raft directory names, as `id@address`; empty when it names none. */
  readonly raftMembers: Measured<readonly string[]>
  readonly unmounted: Measured<readonly Unmounted[]>
  readonly da: Measured<DaAnswers>
  readonly lostFiles: Measured<readonly LostFile[]>
  /** Where its node, its client and its guard write. */
  readonly places: Measured<readonly TriedPlace[]>
  /** Absent when `lostFiles` is unknown. */
  readonly changedFiles?: ChangedFiles
  /** What `tryGuardOnDa` says; '' for a member that does not vote. */
  readonly guardOnDa: Measured<string>
  readonly daStart: Measured<DaStart>
}

/** A member's settings, and the state of its host. */
export interface MemberSettings {
  /** With the passphrase file that its unit names. */
  readonly spec: NodeSpec
  readonly config: NodeConfig
  /** The DA namespaces that its process reports, in hex; absent when it does not answer. */
  readonly namespaces?: { readonly header: string; readonly data: string }
  /** The namespaces that its fence demands; '' without a record. */
  readonly recorded?: string
  readonly user: string
  readonly binary: Binary
  readonly resources: HostResources
  readonly upkeep: Upkeep
  readonly execution: SeenChain['execution']
  readonly damage: ConfigDamage | null
  /** What its next start lacks, as `findFiles` prints it. */
  readonly missingFiles: readonly string[]
  /** The fence of a member. `notYet`: an open run has its permit there, and may need to start a single sequencer. */
  readonly fence: 'installed' | 'notYet' | 'missing'
  /** The file of its guard that is missing or outdated; null when all of them are current. */
  readonly guardDrift: string | null
  /** Its process runs, and its guard does not. */
  readonly isGuardStopped: boolean
  readonly guard: GuardStatus
  /** The last words of a guard that has failed. */
  readonly guardEnding?: string
  /** The sha256 of each build that a guard has held back in a trial. */
  readonly provedBuilds: readonly string[]
  /** Its unit keeps a DA start height. */
  readonly hasKeeper: boolean
  readonly following: DaFollowing
  /** A flag sets its DA address in a file that evha does not edit. */
  readonly isDaAddressFixed: boolean
  /** The keys of evnode.yaml in which its way to DA differs from the runbook's. */
  readonly otherDa?: readonly string[]
  readonly isContained: boolean
  /** A full node beside it answers users. */
  readonly hasFullNode?: boolean
  /** The public key in its key file, base64; '' without a key file. */
  readonly publicKey: string
  /** What is wrong with its container, and with the secrets in its units. */
  readonly exposed: readonly Finding[]
}

/** What a member needs to keep running for months: its unit's restarts, and its clock. */
export interface Upkeep {
  /** `Restart=` of the unit. */
  readonly restart: string
  /** `enabled` when a reboot starts it. */
  readonly unitFileState: string
  /** How often systemd has restarted it. */
  readonly restarts: number
  /**
   * More starts than `limitBurst` within this time leave it down; '0' when there is no limit, '' when the host does not
   * report it.
   */
  readonly limitInterval: string
  readonly limitBurst: string
  /** Epoch ms by the host's clock. */
  readonly clockMs: number
  /** What firewalld allows only until its next reload. */
  readonly unsavedRules?: string
  /** Its guard cannot filter, and refuses every start of the node. */
  readonly lacksIptables?: true
  /** Nobody reaches the node's RPC, so its guard keeps ending it. */
  readonly isLoopbackDown?: true
  /** Why its clock is NaN. */
  readonly unmeasured?: readonly Unmeasured[]
}

export interface DaStart {
  /** The DA height of its next start; 0 without one. */
  readonly kept: number
  /** The DA height of its last included block; null when it does not answer. */
  readonly includedAt: number | null
  readonly wanted: number
}

/** The proposer's headers on DA, compared with the members' blocks. */
export interface OnDa {
  /** The DA heights that were read. */
  readonly from: number
  readonly to: number
  /** The heights at which DA has a block that most members do not have. */
  readonly contradicted: readonly number[]
  /** The same from earlier checks. */
  readonly earlier: readonly number[]
  /** Another chain has headers at those heights. */
  readonly isShared?: boolean
}

export interface DaHeights {
  readonly progress: readonly {
    readonly name: string
    readonly submitted: number
    readonly included: number
    readonly counted: number
  }[]
  readonly submitted: Late | null
  /** Its DA node has pruned the place of its last included block, or has lost the blobs there. */
  readonly included: readonly (Late & {
    readonly name: string
    readonly isPruned: boolean
    readonly isLost?: boolean
  })[]
}

/** The used bytes of each disk at earlier checks, the oldest first. */
export type DiskUse = Readonly<Record<string, readonly { readonly atMs: number; readonly bytes: number }[]>>

/** What a check leaves for the next one. */
export interface LastCheck {
  /** Every member had the same blocks up to here, but for `differences`. */
  readonly height: number
  readonly differences: readonly number[]
  readonly daHeight: number
  readonly contradicted: readonly number[]
  /** The limits of POSTs to DA, by `limitKey`. */
  readonly limits?: Readonly<Record<string, NonNullable<Limit>>> | undefined
  readonly spending?: Spending | undefined
  readonly diskUse?: DiskUse | undefined
}
