import { reads } from '../../base/command.ts'
import { type Failure, usage } from '../../base/errors.ts'
import type { Entry, JournalRecord } from '../../journal/record.ts'
import type { StateView } from '../../machine/decider.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Host } from '../../steps/shared/step.ts'
import type { Procedure } from '../procedure.ts'
import { withRunbook } from '../with-runbook.ts'
import { commandOn, stateDirOption } from './command-on.ts'
import type { OpenRun } from './open-run.ts'

const answerMs = 5_000

/** Throws EvhaError 'usage' when `--lost` names a host that the runbook lacks. */
export function refuseUnknownHosts({ nodes }: LoadedRunbook, lost: readonly string[] = []): void {
  const names = nodes.map(({ name }) => name)
  const unknown = lost.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw usage(`--lost: the runbook has no node ${unknown}`, `it has ${names.join(', ')}`)
}

/** The hosts that do not answer now. */
export async function silentAmong(hosts: readonly Host[]): Promise<string[]> {
  const ask = reads('see that it answers', ['true'], { timeoutMs: answerMs, often: true })
  const answers = await Promise.all(
    hosts.map(({ remote }) =>
      remote.run(ask).then(
        ({ kind }) => kind === 'finished',
        () => false,
      ),
    ),
  )
  return hosts.flatMap(({ spec }, i) => (answers[i] === true ? [] : [spec.name]))
}

/** The hosts that a step did without. */
export interface LeftOut {
  readonly step: string
  readonly hosts: readonly string[]
}

const leftOutText = 'a step did without hosts'

export const leftOutNote = (data: LeftOut): Entry => ({ type: 'note', text: leftOutText, data })

/** The hosts that are not cleaned yet; null when the run has left none out. */
export function leftOutIn(records: readonly JournalRecord[]): LeftOut | null {
  const last = records.findLast((record) => record.type === 'note' && record.text === leftOutText)
  return last?.type === 'note' ? (last.data as LeftOut) : null
}

/** One sentence for each of them. `abort` is the command for this run. */
export function leftOutWords(leftOut: LeftOut | null, { steps }: Procedure, abort: string): string[] {
  const later =
    steps[leftOut?.step ?? '']?.withoutLost === 'any'
      ? `When the host is back, \`${abort}\` cleans it`
      : "They may include the chain's key; wipe its disk before you use the host again"
  return (leftOut?.hosts ?? []).map(
    (name) => `${name} did not answer and keeps the files of this run. ${later}`,
  )
}

/** What a run can do in its state. */
export interface Ways {
  readonly view: StateView
  readonly canAbort: boolean
  readonly canRollBack: boolean
}

/** The failure with the command that leads on if the silent hosts never come back. */
export function withWayOut(failure: Failure, run: OpenRun, silent: readonly string[], ways: Ways): Failure {
  const way = silent.length === 0 || ways.view.tags.has('untouched') ? null : wayOut(run, silent, ways)
  if (way === null) return failure
  const are = silent.length === 1 ? 'is' : 'are'
  return { ...failure, hint: `${failure.hint}. If ${silent.join(', ')} ${are} lost for good: \`${way}\`` }
}

function wayOut(
  { procedure, runbook, files, stateDir }: OpenRun,
  silent: readonly string[],
  { view, canAbort, canRollBack }: Ways,
): string | null {
  const lost = `--lost ${silent.join(',')}`
  const on = (verb: 'abort' | 'resume') => commandOn(verb, files.run, stateDir)
  const hasSource = !silent.includes(runbook.source.name)
  const step = procedure.steps[view.work ?? '']
  const among = step?.quorumAmong?.(view.context.facts) ?? runbook.nodes.map(({ name }) => name)
  const hasMajority = among.filter((name) => !silent.includes(name)).length >= runbook.quorum
  const withoutLost = step?.withoutLost
  const isSpared = withoutLost === 'any' || (withoutLost === 'peers' && hasSource)
  if (procedure.rank === 'upkeep') return on('abort')
  if (procedure.worksOn === 'single' && !view.tags.has('irreversible') && !canRollBack)
    // Before the commit the source has the only store that counts.
    return hasSource && hasMajority ? `${on('abort')} ${lost}` : null
  if (hasMajority && isSpared) return `${on('resume')} ${lost}`
  if (
    canAbort &&
    (procedure.rank === 'lastResort' || (hasMajority && (hasSource || view.phase !== 'window')))
  )
    return on('abort')
  if (procedure.worksOn === 'nothing' && !view.tags.has('irreversible')) return null
  return `${withRunbook('evha recover RUNBOOK', runbook.path)} ${lost}${stateDirOption(stateDir)}`
}
