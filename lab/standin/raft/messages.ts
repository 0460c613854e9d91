import type { Entry, Snapshot } from './entry.ts'
import type { Voter } from './membership.ts'

/** Requests a vote; with `pre` it only asks whether the vote would be given. */
export interface VoteRequest {
  readonly type: 'vote'
  readonly from: Voter
  readonly pre: boolean
  readonly term: number
  readonly lastIndex: number
  readonly lastTerm: number
  /** The leader itself handed over, so voters must not refuse because they have a leader. */
  readonly transfer: boolean
}

/** Entries and the commit index from the leader. A heartbeat has neither, and no place in the log. */
export interface AppendRequest {
  readonly type: 'append'
  readonly from: Voter
  readonly term: number
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
  readonly commit: number
}

/** Replaces entries that the leader's log no longer has. */
export interface SnapshotRequest {
  readonly type: 'snapshot'
  readonly from: Voter
  readonly term: number
  readonly snapshot: Snapshot
}

/** The leader hands over, and the receiver must campaign at once. */
export interface TimeoutNowRequest {
  readonly type: 'timeoutNow'
  readonly from: Voter
}

export type RaftRequest = VoteRequest | AppendRequest | SnapshotRequest | TimeoutNowRequest

/** The answer to any request; the wire has only the fields that belong to its type. */
export interface RaftReply {
  readonly term: number
  /** The vote is granted, or the entries are taken. */
  readonly ok: boolean
  readonly lastIndex: number
}

/** Sends a request to a member. Rejects with the Raft library's words. */
export type Ask = (address: string, request: RaftRequest, timeoutMs: number) => Promise<RaftReply>
