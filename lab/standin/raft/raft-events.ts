import type { Logger } from '../logger.ts'
import type { RaftDir } from './disk/raft-dir.ts'
import type { Entry, Snapshot } from './entry.ts'
import type { Voter } from './membership.ts'
import type { RaftTiming } from './raft-settings.ts'

export interface RaftOptions {
  readonly self: Voter
  readonly timing: RaftTiming
  readonly dir: RaftDir
  readonly snapshotThreshold: number
  readonly trailingLogs: number
  /** Connect to nothing and listen nowhere. */
  readonly isolated: boolean
  readonly speed: number
  readonly logger: Logger
}

/** Events of the cluster for the node. */
export interface RaftEvents {
  /** This node becomes the leader, or stops leading. */
  onLeading(leading: boolean): void
  /** Called for committed entries in order, each once in a process. */
  onCommitted(entry: Entry): void
  /** A snapshot, from the disk or from a leader, replaced entries. */
  onSnapshot(snapshot: Snapshot): void
}
