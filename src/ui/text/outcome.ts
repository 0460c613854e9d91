import type { Failure } from '../../base/errors.ts'
import type { PutAway } from '../../journal/put-away.ts'
import type { Outcome } from '../../machine/context.ts'
import { stateRows } from '../../machine/graph.ts'
import { standingIn } from '../../machine/standing.ts'
import type { Producing, Report, Status } from '../../run/api.ts'
import { procedureNamed, rowOf } from '../../run/procedures/procedure-in.ts'
import { time } from '../figures.ts'

/** The result of a run; null if absent. */
export function resultOf({ outcome, procedure }: Pick<Status, 'outcome' | 'procedure'>): Outcome | null {
  const { machine } = procedureNamed(procedure)
  return stateRows(machine).find((row) => row.outcome?.name === outcome)?.outcome ?? null
}

/** The state of a run in one sentence with the chain's name. A statement on who produces includes its time. */
export function outcomeSentence({
  outcome,
  chain,
  procedure,
  failure = null,
  cure,
}: Pick<Status, 'outcome' | 'chain' | 'procedure'> & Partial<Pick<Report, 'failure' | 'cure'>>): string {
  const { noun } = procedureNamed(procedure)
  if (outcome === 'failed' && isPointless(failure))
    return `The ${noun} of ${chain} did not begin, and nothing was changed.`
  if (cure?.state === 'stands')
    return `The ${noun} of ${chain} has run, but the problem that it should fix is still there.`
  const sentence =
    resultOf({ outcome, procedure })?.tells ??
    `The ${noun} of {chain} ${unfinished[outcome] ?? `is not done: ${outcome}`}.`
  return sentence.replaceAll('{chain}', () => chain)
}

const unfinished: Readonly<Record<string, string>> = {
  waiting: 'waits for your approval',
  interrupted: 'was interrupted',
  suspended: 'was ended by an abort; its hosts are not cleaned yet',
  failed: 'stopped: a step failed',
}

/** A cure that evha could not confirm; empty otherwise. One that has failed is the run's failure. */
export const unknownCureSentences = (cure: Report['cure']): string[] =>
  cure?.state === 'unknown' ? [`${cure.says}. Type: ${cure.next}`] : []

/** A finished run cannot continue; its next command only reports on it. */
export const isOnlyTold = (next: string) => next.startsWith('evha report ')

/** The sentence that a run was put away, and when; empty when it was not. */
export const putAwaySentences = (putAway: PutAway | undefined): string[] =>
  putAway === undefined
    ? []
    : [
        `It was put away at ${time(putAway.at)} by ${putAway.by}, and does not block a new run on this workstation.`,
      ]

/** The run can never go on: its failure says what to do instead of `evha resume`. */
export const isPointless = (failure: Failure | null) =>
  failure?.kind === 'blocked' && !failure.retryable && failure.changedAnything === 'no'

/**
 * What the hosts do by themselves after a run that ended while the chain was down; null after any other. The run's
 * own files cannot show what has happened since.
 */
export function leftInWindow({ procedure, state }: Pick<Status, 'procedure' | 'state'>): string | null {
  const row = rowOf(procedure, state)
  if (row?.tags.has('armed') !== true) return null
  const { workstation } = standingIn(row.standing, 'the source')
  return `The run was interrupted while the chain was down. Without evha ${workstation}. \`evha explain\` asks the hosts which node makes blocks now.`
}

/** Who produced at the run's last inspection. */
export const seenText = ({ at, says }: Producing): string => `${time(at)}: ${says}`

/** The same for the end of a run. Who was seen before a window does not produce in it. */
export const seenAtEnd = (report: Pick<Report, 'procedure' | 'state' | 'producing'>): string[] =>
  leftInWindow(report) === null
    ? seenSentences(report.producing)
    : [
        'The chain was down when the run was interrupted. `evha explain` asks the hosts which node makes blocks now.',
      ]

/** The same as a sentence; empty before the first inspection. */
export const seenSentences = (producing: Producing | null): string[] =>
  producing === null ? [] : [`Seen ${seenText(producing)}.`]

/** A state with its sentence, without repeating the name if the sentence has it. */
export const stateSentence = (state: string, says: string): string =>
  says.startsWith(`${state}: `) ? says : `${state}: ${says}`
