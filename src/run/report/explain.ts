import { type Advice, advice, cited, evha } from '../../base/advice.ts'
import { usage } from '../../base/errors.ts'
import { time } from '../../base/time-words.ts'
import { isDriven } from '../../journal/lock.ts'
import { isSuspended, putAwayMark } from '../../journal/put-away.ts'
import { ignores, type StateView, viewOf } from '../../machine/decider.ts'
import { edges, type StateRow, stateRows } from '../../machine/graph.ts'
import { type Standing, standingIn } from '../../machine/standing.ts'
import { nearestKey } from '../../runbook/nearest-key.ts'
import { commandOn } from '../command-on.ts'
import type { Described } from '../json/fields.ts'
import type { explanationSchema } from '../json/status.ts'
import type { Procedure } from '../procedure.ts'
import { procedures } from '../procedures/all.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { isOver, nextAfterAbort, nextCommand } from '../state/ends.ts'
import { currentRun } from '../state/other-runs.ts'
import { readRun, snapshotOf } from '../state/rebuild.ts'
import { withRunbook } from '../with-runbook.ts'
import type { Producing } from './who-produces.ts'

/** A command that the operator may type in a state. */
export type Choice = Explanation['choices'][number]

/** The output of `explain --json`. */
export type Explanation = Described<typeof explanationSchema>

/** The values for the placeholders of an explanation. */
interface Names {
  readonly run: string | null
  readonly chain: string | null
  readonly source: string
}

/** How to type a command here; for a run, with its id and its state directory. */
type Typed = (verb: 'abort' | 'rollback') => string

/**
 * Explains the state of a run from its journal and the hosts' answers just now; without answers it names the time of
 * its knowledge. Without `run` the newest one.
 */
export function explainRun(stateDir: string, run?: string, seen: Producing | null = null): Explanation {
  const stored = readRun(currentRun(stateDir, run))
  const snapshot = snapshotOf(stored)
  const view = viewOf(snapshot)
  const { header } = stored
  const putAway = putAwayMark(stored.files)
  const names = { run: header.run, chain: header.chain, source: view.context.source }
  const goOn = nextCommand(view, header.run, stateDir)
  const possible = (type: 'ABORT' | 'ROLLBACK') => !ignores(snapshot, { type })
  const typed: Typed = (verb) => commandOn(verb, header.run, stateDir)
  const procedure = procedureIn(stored.records)
  const isAtWork = isDriven(stateDir, stored.header)
  const isBack =
    !isAtWork &&
    seen?.by === 'single' &&
    view.tags.has('armed') &&
    view.tags.has('chain-stopped') &&
    view.tags.has('reversible')
  const choices = choicesIn(procedure, { ...view, source: names.source }, typed, goOn, possible).map(
    (choice) =>
      isBack && choice.command === goOn
        ? { ...choice, does: resumesAfterReturn, irreversible: null }
        : choice,
  )
  const says = isBack
    ? 'the run was interrupted in this state, and since then the hosts have gone back to the single sequencer'
    : view.says
  const driven: Choice[] = isAtWork
    ? [
        {
          command: commandOn('pause', header.run, stateDir),
          does: 'asks the running evha process to stop at the next safe point',
          irreversible: null,
        },
      ]
    : []
  const isDone = view.final && view.outcome?.went !== 'back'
  const isWanting = seen?.state !== undefined && seen.state !== 'healthy' && !isAtWork
  const checks: Choice[] =
    isWanting || (isDone && seen !== null && seen.by !== 'single')
      ? [
          {
            command: withRunbook(evha('check'), stored.runbook.path, stateDir),
            does: 'shows what is wrong with each node, and the command that fixes it',
            irreversible: null,
          },
        ]
      : []
  const abort = typed('abort')
  const completes: Choice[] =
    isSuspended(stored.files) &&
    !possible('ABORT') &&
    nextAfterAbort(procedure, view, header.run, stateDir) === abort
      ? [{ command: abort, does: 'completes the run when its hosts are back', irreversible: null }]
      : []
  const standing = isAtWork ? view.standing : standingSince(view, seen)
  return {
    ...explained({ ...view, says, standing }, names, [...driven, ...choices, ...completes, ...checks]),
    // No abort undoes a run that has ended.
    ...(isDone ? { reversible: false } : {}),
    runningNow: runningNow(view, seen, stored.records.at(-1)?.at ?? header.at, isAtWork),
    producing: seen,
    ...(putAway === null ? {} : { putAway }),
  }
}

const resumesAfterReturn =
  'records that the hosts went back, then begins the next attempt by copying the data; every gate asks again'

/**
 * Without a driving process the hosts may have continued by themselves, so their present state counts, not the earlier
 * one.
 */
function standingSince(
  { phase, tags, standing, context: { source } }: StateView,
  seen: Producing | null,
): Standing {
  const mayHaveMoved = tags.has('chain-stopped') || ['window', 'commit', 'abort'].includes(phase)
  if (!mayHaveMoved || (seen?.by !== 'single' && seen?.by !== 'cluster')) return standing
  return standingIn(seen.by === 'single' ? 'backAlone' : 'cluster', source)
}

function runningNow(
  { standing }: StateView,
  seen: Producing | null,
  leftAt: string,
  isAtWork: boolean,
): string {
  if (seen !== null && seen.by !== 'unknown') return `${seen.says} (seen ${time(seen.at)})`
  const silent = seen === null ? 'the hosts were not asked' : seen.says
  const since = isAtWork ? '' : `. Since then: ${standing.workstation}`
  return `${silent}; as of ${time(leftAt)}: ${standing.runs}${since}`
}

/** Explains a state of the machine by its name, without a run. */
export function explainState(path: string): Explanation {
  const all = procedures.flatMap((procedure) =>
    stateRows(procedure.machine).map((row) => ({ procedure, row })),
  )
  const found = all.find(({ row }) => row.path === path)
  if (found === undefined)
    throw usage(
      `there is no state ${path}`,
      otherStates(
        path,
        all.map(({ row }) => row),
      ),
    )
  const names = { run: null, chain: null, source: 'the source' }
  const { procedure, row } = found
  const leaves = (event: string) =>
    edges(procedure.machine).some((edge) => edge.from === path && edge.event === event)
  const goOn = row.final ? null : 'evha resume'
  const choices = choicesIn(procedure, { ...row, ...names }, (verb) => `evha ${verb}`, goOn, leaves)
  return explained({ ...row, standing: standingIn(row.standing, names.source) }, names, choices)
}

/** Suggestions for an unknown state: those that share a part of the name, or the nearest, or the gates. */
function otherStates(typed: string, all: readonly StateRow[]): Advice {
  // Several procedures have states of the same name.
  const paths = [...new Set(all.map(({ path }) => path))]
  const lower = typed.toLowerCase()
  const sharing = paths.filter((path) => path.toLowerCase().split('.').includes(lower))
  const near =
    nearestKey(typed, paths) ??
    nearestKey(
      typed,
      paths.flatMap((path) => path.split('.')),
    )
  const meant =
    sharing.length > 0 ? sharing : paths.filter((path) => [path, ...path.split('.')].includes(near ?? ''))
  if (meant.length === 1) return advice`type ${cited('explain', { state: meant[0] })}`
  const some = meant.length > 0 ? meant : all.flatMap(({ path, gate }) => (gate === null ? [] : [path]))
  return advice`name a state such as ${[...new Set(some)].join(', ')}; ${cited('graph')} shows all`
}

function explained(
  state: Pick<StateView, 'path' | 'says' | 'standing' | 'tags'>,
  names: Names,
  choices: readonly Choice[],
): Explanation {
  const { runs, workstation, source, peer }: Standing = state.standing
  return {
    ...names,
    state: state.path,
    says: state.says,
    reversible: state.tags.has('reversible'),
    runningNow: runs,
    producing: null,
    ifLost: { workstation, source, anotherHost: peer },
    choices,
  }
}

function choicesIn(
  { machine, abortDoes }: Procedure,
  state: Pick<StateView, 'path' | 'gate' | 'says' | 'final' | 'outcome'> & Pick<Names, 'source'>,
  typed: Typed,
  goOn: string | null,
  possible: (type: 'ABORT' | 'ROLLBACK') => boolean,
): Choice[] {
  const { path, source } = state
  const opens = edges(machine).find((edge) => edge.from === path && edge.irreversible !== null)
  const irreversible = opens?.irreversible?.replaceAll('{source}', source) ?? null
  const choices: Choice[] = []
  if (goOn !== null) choices.push({ command: goOn, does: whatResumeDoes(state), irreversible })
  if (possible('ABORT'))
    choices.push({
      command: typed('abort'),
      does: abortDoes.replaceAll('{source}', () => source),
      irreversible: null,
    })
  if (possible('ROLLBACK'))
    choices.push({
      command: typed('rollback'),
      does: 'asks you at a gate, then stops the cluster and continues with one node from the most advanced store',
      irreversible: null,
    })
  return choices
}

function whatResumeDoes(state: Pick<StateView, 'gate' | 'says' | 'final' | 'outcome'>): string {
  const { gate, says, outcome } = state
  if (isOver(state)) return 'shows the whole run, with its evidence'
  if (outcome?.name === 'returned')
    return 'begins the next attempt by copying the data; every gate asks again'
  if (gate !== null) return `measures again, shows the evidence for the gate "${gate}", and asks you`
  return `first checks how far "${says}" got, then continues from there; every gate asks again`
}
