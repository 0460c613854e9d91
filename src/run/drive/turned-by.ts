import { type Failure, isFallbackNeeded } from '../../base/errors.ts'
import type { MachineEvent } from '../../machine/context.ts'
import type { StateView } from '../../machine/decider.ts'
import type { StepContext } from '../../step-kit/step.ts'

/**
 * The state to which a failure itself leads. When a rollback cannot see everything: the operator's choice. When a
 * rollback was refused before anything stopped: the earlier state. When the hosts have given a rollback up: onward with
 * the cluster, and likewise when the single sequencer could not start. null: the run stays and tries again.
 */
export function turnedBy({ gate, asks, phase }: StateView, failure: Failure): MachineEvent | null {
  const { kind } = failure
  if (phase === 'rollback' && kind === 'interrupted') return { type: 'DEAD_MAN', failure }
  if (isFallbackNeeded(failure))
    return phase === 'rollback' ? { type: 'DEAD_MAN', failure } : { type: 'INTERRUPT' }
  if (kind === 'unseen') return { type: 'UNSEEN' }
  return kind === 'blocked' && gate !== null && asks?.no?.leads === 'forward'
    ? { type: 'DECLINE', gate }
    : null
}

/** A choice on the command line saves the waiting when a rollback cannot see everything. */
export const chosenAhead = (confirms: ReadonlyMap<string, string>, chain: string): StepContext['chosen'] =>
  (['unseen', 'forward'] as const).find((choice) => confirms.get(choice) === chain) ?? null
