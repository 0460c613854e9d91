import { evha } from '../../base/advice.ts'
import { reads } from '../../base/command.ts'
import { type Failure, usage } from '../../base/errors.ts'
import type { Entry, JournalRecord } from '../../journal/record.ts'
import { viewOf } from '../../machine/decider.ts'
import { type WayOut, wayOut } from '../../machine/way-out.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Host } from '../../step-kit/step.ts'
import { commandOn } from '../command-on.ts'
import type { Procedure } from '../procedure.ts'
import { withRunbook } from '../with-runbook.ts'
import type { OpenRun } from './open-run.ts'
import { snapshotOf } from './rebuild.ts'

/** Throws EvhaError 'usage' when `--lost` names a host that the runbook lacks. */
export function refuseUnknownHosts(
  { nodes }: LoadedRunbook,
  lost: readonly string[] = [],
  former: readonly string[] = [],
): void {
  const names = [...new Set([...nodes.map(({ name }) => name), ...former])]
  const unknown = lost.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw usage(`--lost: the runbook has no node ${unknown}`, `it has ${names.join(', ')}`)
}

/** The hosts that do not answer now. */
export async function silentAmong(hosts: readonly Host[]): Promise<string[]> {
  const ask = reads('see that it answers', ['true'], { often: true })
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
    (name) => `${name} was left out and keeps the files of this run. ${later}`,
  )
}

/** Adds what to type if the hosts that do not answer now are lost for good, or if an abort fails on one that answers. */
export async function withWayOut(
  failure: Failure,
  run: OpenRun,
  hosts: readonly Host[],
  isAbort = false,
): Promise<Failure> {
  const { procedure, runbook, journal } = run
  const snapshot = snapshotOf({ records: journal.records, runbook })
  const { tags, work, context } = viewOf(snapshot)
  // A restore needs only its source, and the runbook's other hosts may not exist yet.
  const silent = await silentAmong(
    hosts.filter(({ spec }) => procedure.formerHosts === undefined || spec.name === runbook.source.name),
  )
  const maySpare = isAbort && !procedure.hasRollback && procedure.steps[work ?? '']?.withoutLost !== undefined
  if (silent.length === 0 && maySpare) {
    const command = commandFor('abort --lost', run, 'NAME')
    return { ...failure, hint: `${failure.hint}. To leave out a host that cannot be fixed: \`${command}\`` }
  }
  if (silent.length === 0 || tags.has('untouched')) return failure
  const among =
    procedure.steps[work ?? '']?.quorumAmong?.(context.facts) ?? runbook.nodes.map(({ name }) => name)
  const way = wayOut(procedure, snapshot, {
    hasSource: !silent.includes(runbook.source.name),
    hasMajority: among.filter((name) => !silent.includes(name)).length >= runbook.quorum,
  })
  if (way === null) return failure
  const are = silent.length === 1 ? 'is' : 'are'
  const command = commandFor(way, run, silent.join(','))
  return { ...failure, hint: `${failure.hint}. If ${silent.join(', ')} ${are} lost for good: \`${command}\`` }
}

function commandFor(way: WayOut, { runbook, files, stateDir }: OpenRun, lost: string): string {
  if (way === 'recover --lost') return withRunbook(evha('recover', { lost }), runbook.path, stateDir)
  const command = commandOn(way === 'resume --lost' ? 'resume' : 'abort', files.run, stateDir)
  return way === 'abort' ? command : `${command} --lost ${lost}`
}
