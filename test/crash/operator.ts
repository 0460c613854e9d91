// The operator at a workstation: the next command, by the journal there.
import { listRuns, type RunFiles } from '../../src/journal/runs.ts'
import { viewOf } from '../../src/machine/decider.ts'
import { readRun, snapshotOf } from '../../src/run/state/rebuild.ts'
import { isLater } from '../sim/later.ts'
import type { Verb } from '../sim/operator.ts'
import type { Cell, Goal } from './cells.ts'

export const confirmed: { readonly [K in Goal]: readonly string[] } = {
  migrate: ['cutover', 'commit', 'finish'],
  'go on': ['cutover', 'commit', 'finish'],
  'go on elsewhere': ['cutover', 'commit', 'finish'],
  'abort in the window': ['cutover'],
  'abort from there': ['cutover'],
  'roll back': ['cutover', 'commit', 'rollback', 'finality'],
  bootstrap: ['bootstrap'],
  restart: ['restart'],
  drill: ['drill'],
  repair: ['repair'],
  replace: ['replace'],
  recover: ['recover'],
}

/**
 * The gates that are approved while these cells wait. Before an abort the second one is approved only for the strike at
 * its own approval.
 */
export const opened = (goal: Goal, waiting: readonly Cell[]): readonly string[] =>
  goal === 'abort from there' && waiting.some(({ point }) => point.what === 'approval commit')
    ? [...confirmed[goal], 'commit']
    : confirmed[goal]

export const goneWell: { readonly [K in Goal]: string } = {
  migrate: 'done',
  'go on': 'done',
  'go on elsewhere': 'done',
  'abort in the window': 'aborted',
  'abort from there': 'aborted',
  'roll back': 'rolledBack',
  bootstrap: 'done',
  restart: 'done',
  drill: 'done',
  repair: 'done',
  replace: 'done',
  recover: 'done',
}

export const afterCommit =
  /^(commit\.(start|rest)|verifyElection|soak|gate\.finish|gate\.rollback|finish$|done$|rollback|rolledBack)/

export const isAbort = (goal: Goal): boolean => goal === 'abort in the window' || goal === 'abort from there'

/**
 * The operator's next command.
 * @param begun the run is on the hosts, from another workstation
 * @param waiting the remaining strikes, which decide between two possible commands
 */
export function verbFor(
  goal: Goal,
  standing: Standing | null,
  begun: boolean,
  waiting: readonly Cell[],
): Verb {
  const isOfCluster = isLater(goal)
  if (standing === null) return begun ? 'adopt' : isOfCluster ? goal : 'migrate'
  const { state } = standing
  if (isOfCluster) return state === 'needsHuman' ? 'abort' : 'resume'
  const late = afterCommit.test(state)
  if (goal === 'roll back') return late ? 'rollback' : 'resume'
  if (goal === 'go on elsewhere') return waiting.length > 0 ? 'adopt' : 'resume'
  if (!isAbort(goal) || late) return 'resume'
  const forward = goal === 'abort in the window' && waiting.some(({ point }) => point.by !== 'abort')
  return forward ? 'resume' : 'abort'
}

/** The state of the run at a workstation. */
export interface Standing {
  readonly run: string
  readonly state: string
  readonly final: boolean
}

/** The first run that got past its check, or else the first; null without any. A later run is another operator's. */
export function standingIn(stateDir: string, over: ReadonlySet<string> = new Set()): Standing | null {
  const runs = listRuns(stateDir).filter(({ run }) => !over.has(run))
  const standing = runs.flatMap((files) => standingOf(files)).reverse()
  return standing.find(({ state }) => state !== 'check') ?? standing[0] ?? null
}

/** The state of one run at a workstation; null when it is unknown there. */
export const standingOfRun = (stateDir: string, run: string): Standing | null =>
  listRuns(stateDir)
    .filter((files) => files.run === run)
    .flatMap(standingOf)[0] ?? null

function standingOf(files: RunFiles): Standing[] {
  try {
    const { path, final } = viewOf(snapshotOf(readRun(files)))
    return [{ run: files.run, state: path, final }]
  } catch {
    return []
  }
}
