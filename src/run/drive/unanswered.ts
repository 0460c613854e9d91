import type { Question } from '../../machine/context.ts'
import { stateRows } from '../../machine/graph.ts'
import type { DriveOptions } from '../api.ts'
import type { OpenRun } from '../state/open-run.ts'

type ApprovalOptions = Pick<DriveOptions, 'confirms' | 'approver' | 'observer'>

/**
 * The gate at which the chain would be down without anybody to answer if this one were approved; null when there is
 * none.
 */
function unansweredAfter(
  { leadsTo }: Question,
  chain: string,
  { confirms, approver }: ApprovalOptions,
): string | null {
  if (leadsTo === undefined || confirms.get(leadsTo) === chain) return null
  return approver.isNobody?.() === true ? leadsTo : null
}

/**
 * Whether `--confirm` approves the gate. It does not when the chain would stop only to go back; the operator learns
 * why.
 */
export function mayConfirm(gate: string, asks: Question, chain: string, options: ApprovalOptions): boolean {
  const unanswered = unansweredAfter(asks, chain, options)
  if (unanswered !== null && options.confirms.get(gate) === chain)
    options.observer.progress(
      `--confirm ${gate} does not count here: the chain would stop, and nobody could answer at the gate ${unanswered}. Continue at a terminal, or give --confirm for both gates`,
    )
  return unanswered === null
}

/** The preparation may take hours, so the operator learns at the start that the run will wait after it. */
export function tellUnanswered({ procedure, runbook: { chain } }: OpenRun, options: ApprovalOptions): void {
  for (const { gate, asks } of stateRows(procedure.machine)) {
    if (gate === null || asks === null || options.confirms.get(gate) !== chain) continue
    const unanswered = unansweredAfter(asks, chain, options)
    if (unanswered !== null)
      options.observer.progress(
        `the run will wait at the gate ${gate} while the chain runs on: nobody can answer at the gate ${unanswered} here, and --confirm ${unanswered} is not given`,
      )
  }
}
