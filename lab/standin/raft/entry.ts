import type { SignedBlock } from '../chain/signed-block.ts'
import type { Voter } from './membership.ts'

/** What Raft replicates of a block. */
export interface BlockState {
  readonly block: SignedBlock
  /** The leader's submissions to DA; followers learn of them only from its blocks (node.md: Copying a store). */
  readonly submitted: { readonly header: number; readonly data: number }
}

/** A new leader begins with a noop. It commits two barriers before each block (node.md: Raft log). */
export type EntryContent =
  | { readonly kind: 'configuration'; readonly voters: readonly Voter[] }
  | { readonly kind: 'noop' | 'barrier' }
  | ({ readonly kind: 'block' } & BlockState)

export type Entry = { readonly index: number; readonly term: number } & EntryContent

/** Replaces all entries up to an index by the newest block, as in the real state machine. */
export interface Snapshot {
  readonly index: number
  readonly term: number
  readonly voters: readonly Voter[]
  readonly state: BlockState | null
}
