// The command that leads on when hosts are lost for good. evha prints it, and the proof follows it.
import { ignores, type Snapshot, type StateView, viewOf } from './decider.ts'

/** The parts of a `Procedure` that say which hosts it needs. */
export interface HostNeeds {
  readonly worksOn: 'nothing' | 'single' | 'cluster'
  readonly hasRollback?: true
  readonly rank?: 'upkeep' | 'lastResort'
  readonly steps: Readonly<
    Record<string, { readonly withoutLost?: 'peers' | 'any'; readonly irreversible?: string }>
  >
}

/** What is left of the hosts. */
export interface Left {
  readonly hasSource: boolean
  readonly hasMajority: boolean
}

export type WayOut = 'abort' | 'abort --lost' | 'resume --lost' | 'recover --lost'

/** True when the step can do without the lost hosts. */
export function sparesLost({ steps }: HostNeeds, step: string | null, { hasSource }: Left): boolean {
  const withoutLost = steps[step ?? '']?.withoutLost
  return withoutLost === 'any' || (withoutLost === 'peers' && hasSource)
}

/**
 * Past the point of no return an abort can only complete the run. It starts no signer that would not start by itself: the
 * members of a replacement do. A migration still has its rollback, so an abort completes it only when it leaves lost hosts out.
 */
export function abortCompletes(
  { worksOn, hasRollback, rank, steps }: HostNeeds,
  step: string | null,
  lacksHosts: boolean,
): boolean {
  if (worksOn === 'cluster' && rank === undefined) return true
  return steps[step ?? '']?.irreversible === undefined && (lacksHosts || !hasRollback)
}

/** An abort that only removes preparations decides nothing about the members, so it needs no majority. */
export const abortNeedsOneHost = ({ hasRollback, rank }: HostNeeds, { tags, phase }: StateView): boolean =>
  rank !== undefined || (!hasRollback && !tags.has('irreversible') && phase !== 'window')

/** Null when no command helps. */
export function wayOut(needs: HostNeeds, snapshot: Snapshot, left: Left): WayOut | null {
  const { worksOn, hasRollback, rank } = needs
  const { hasSource, hasMajority } = left
  const { tags, work, phase } = viewOf(snapshot)
  const isReversible = !tags.has('irreversible')
  if (rank === 'upkeep') return 'abort'
  if (hasRollback === true && isReversible && ignores(snapshot, { type: 'ROLLBACK' })) {
    if (!hasSource) return 'recover --lost'
    return hasMajority ? 'abort --lost' : null
  }
  if (hasMajority && sparesLost(needs, work, left)) return 'resume --lost'
  const canAbort = !ignores(snapshot, { type: 'ABORT' })
  if (canAbort && (rank === 'lastResort' || (hasMajority && (hasSource || phase !== 'window'))))
    return 'abort'
  return worksOn === 'nothing' && isReversible ? 'abort' : 'recover --lost'
}
