import type { FoundCluster } from '../../cluster/found.ts'
import type { Turn } from '../../cluster/turn.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import type { Notes, SeenUsers } from '../../traffic/facts.ts'

/** How a node is made to fail. */
export const strikes = ['stop', 'kill', 'reboot', 'cut'] as const
export type Strike = (typeof strikes)[number]

/** The options of `evha drill`, as plain JSON in the journal's header. */
export interface AskedDrill {
  readonly rounds: number
  /** From the start of one round to the start of the next. */
  readonly everyMs: number
  readonly by: Strike
  /** null: the leader. */
  readonly node: string | null
}

/** The result of one round. */
export interface DrillRound {
  readonly node: string
  readonly by: Strike
  readonly led: boolean
  /**
   * The longest time between two blocks, from right before the failure until the cluster was whole; null when it did
   * not recover.
   */
  readonly gapMs: number | null
  /**
   * From the failure until every node voted again; null when they did not, or when another process had caused the
   * failure.
   */
  readonly allVotingMs: number | null
  readonly ok: boolean
}

/** The results of a drill's steps. Plain JSON without secrets, because it goes into the journal. */
export interface DrillFacts {
  check: FoundCluster
  weighDrill: GateEvidence & Notes
  chooseNode: Turn & { readonly atMs: number }
  strikeNode: {
    readonly node: string
    readonly by: Strike
    readonly led: boolean
    readonly struckAtMs: number
  }
  seeWhole: { readonly rounds: readonly DrillRound[] } & SeenUsers
  rest: { readonly untilMs: number }
}
