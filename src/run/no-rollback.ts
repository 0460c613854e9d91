import { type Advice, advice, cited } from '../base/advice.ts'
import { type EvhaError, usage } from '../base/errors.ts'
import type { StateView } from '../machine/decider.ts'
import type { Procedure } from './procedure.ts'

/** The refusal of `evha rollback` in this state, with the command that leads back from it. */
export function noRollbackFrom(view: StateView, procedure: Procedure): EvhaError {
  return usage(`there is nothing to roll back: ${view.says}`, wayBackFrom(view, procedure))
}

function wayBackFrom(view: StateView, { noun, hasRollback, worksOn }: Procedure): Advice {
  if (!hasRollback && worksOn === 'single')
    return advice`${cited('abort')} cancels an open ${noun}; ${cited('restart', { binary: 'FILE' })} or \`--image NAME\` changes the version again`
  if (!hasRollback)
    return advice`a ${noun} has no rollback; ${cited('recover')} turns a cluster back into a single sequencer`
  if (view.final && view.outcome?.went === 'back')
    return advice`the chain is back on the single sequencer already; ${cited('migrate')} begins again`
  return view.tags.has('irreversible')
    ? advice`after the finish gate only ${cited('recover')} turns the cluster back into a single sequencer`
    : advice`the run has not reached its point of no return, so ${cited('abort')} undoes it`
}
