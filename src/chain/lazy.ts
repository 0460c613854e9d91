import type { SeenChain } from '../step-kit/facts.ts'
import type { StepContext } from '../step-kit/step.ts'

/**
 * How long a lazy chain without transactions makes no block, ms; 0 for any other chain. The time counts from the
 * producer's start (node.md: Lazy chain), so the first block after a start or an election also comes that late.
 */
export const lazyMs = ({ facts }: Pick<StepContext<{ check: SeenChain }>, 'facts'>): number =>
  facts.check?.lazyIntervalMs ?? 0

/** Why a block may take long; '' on a chain that is not lazy. */
export function lazyWords(context: Pick<StepContext<{ check: SeenChain }>, 'facts'>): string {
  const ms = lazyMs(context)
  return ms === 0
    ? ''
    : `without transactions a lazy chain makes a block ${ms / 1_000} s after the start of its sequencer; a transaction brings one at once`
}
