import { type EvhaError, usage } from '../base/errors.ts'
import type { StateView } from '../machine/decider.ts'
import type { Procedure } from './procedure.ts'

/** The refusal of `evha rollback` in this state, with the command that leads back from it. */
export function noRollbackFrom(view: StateView, procedure: Procedure): EvhaError {
  return usage(`there is nothing to roll back: ${view.says}`, wayBackFrom(view, procedure))
}

function wayBackFrom(view: StateView, { noun, hasRollback, worksOn }: Procedure): string {
  if (!hasRollback && worksOn === 'single')
    return `\`evha abort\` cancels an open ${noun}; \`evha restart RUNBOOK --binary FILE\` or \`--image NAME\` changes the version again`
  if (!hasRollback)
    return `a ${noun} has no rollback; \`evha recover RUNBOOK\` turns a cluster back into a single sequencer`
  if (view.final && view.outcome?.went === 'back')
    return 'the chain is back on the single sequencer already; `evha migrate RUNBOOK` begins again'
  return view.tags.has('irreversible')
    ? 'after the finish gate only `evha recover RUNBOOK` turns the cluster back into a single sequencer'
    : 'the run has not reached its point of no return, so `evha abort` undoes it'
}
