import type { Failure } from '../../base/errors.ts'
import type { RunEnd } from '../../run/api.ts'
import { wrap } from '../columns.ts'
import { type Palette, plain } from '../style.ts'
import { failureLines } from './failure.ts'
import { isOnlyTold, isPointless } from './outcome.ts'

/** The end of a command that drove a run: the failure, the log file, and the next command to type. */
export interface EndFacts {
  readonly end: Pick<RunEnd, 'outcome' | 'exitCode' | 'failure' | 'next'>
  /** The run's log file, absolute. */
  readonly log: string | null
  /** True when the command only looked at a finished run. */
  readonly untouched: boolean
  /** True when somebody can be asked. */
  readonly asks: boolean
  /** The gate at which the run waits, if `--confirm` with its name is the way on. */
  readonly gate?: string | null
  /** The earlier gate at which `evha resume` asks again, before it comes back to `gate`. */
  readonly gateBefore?: string | null
  /** No host was changed yet, so the operator may as well begin again, with a corrected runbook. */
  readonly isFresh?: boolean
}

/** The last lines on stderr. */
export function endLines(
  facts: EndFacts,
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string[] {
  const { end, log, untouched } = facts
  const lines: string[] = []
  if (untouched) lines.push('this run is finished already')
  if (end.failure !== null && !untouched)
    lines.push('', ...failureLines(stillValid(end.failure, end), palette, width))
  if (end.failure !== null && log !== null) lines.push(`log: ${log}`)
  if (end.next === null || (!untouched && isPointless(end.failure))) return lines
  // Another run has the hosts, and the failure names the command for that one.
  if (facts.isFresh === true && end.failure?.hint.includes('evha adopt') === true) return lines
  // On its own line and never wrapped, so that it can be copied.
  return [
    ...lines,
    ...wrap(isOnlyTold(end.next) ? 'the whole report:' : whyNext(facts), width),
    `  ${end.next}`,
  ]
}

/** The failure that turned a run back was worded while that run could still continue. */
function stillValid(failure: Failure, { outcome }: EndFacts['end']): Failure {
  if (outcome !== 'aborted') return failure
  const afterAbort = /`evha abort`[^;]*; then (.*)/.exec(failure.hint)?.[1]
  if (afterAbort !== undefined) return { ...failure, hint: afterAbort }
  const advice = failure.hint.split(/; |, (?=then )/).filter((part) => !/`evha (resume|abort)\b/.test(part))
  return { ...failure, hint: advice.join('; ') }
}

function whyNext({ end, asks, gate, gateBefore = null, isFresh }: EndFacts): string {
  if (end.exitCode === 4 && gateBefore !== null)
    return `waiting for your approval at the gate ${gate}. The next command inspects the hosts again, so it asks at the gate ${gateBefore} first. ${asks ? 'Type' : `A script adds --confirm ${gateBefore}=CHAIN_ID --confirm ${gate}=CHAIN_ID, and the same --lost as before`}:`
  if (end.exitCode === 4 && asks) return 'waiting for your approval at the gate. To be asked again, type:'
  if (end.exitCode === 4)
    return `waiting for your approval at the gate. At a terminal type this command; a script adds --confirm ${gate ?? 'GATE'}=CHAIN_ID, and the same for each later gate:`
  if (end.outcome === 'returned') return 'the next attempt begins with:'
  if (end.outcome === 'suspended') return 'to finish its work on the hosts later, type:'
  if (end.next?.startsWith('evha abort') === true) return 'this run cannot continue. To end it, type:'
  if (end.failure?.hint.endsWith('`evha rollback`') === true) return 'to keep the cluster instead, type:'
  if (isFresh === true)
    return 'if you change the runbook, repeat your first command. Otherwise continue with:'
  return 'continue with:'
}
