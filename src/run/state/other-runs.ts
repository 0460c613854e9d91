import { rethrowUnless, usage } from '../../base/errors.ts'
import { isSuspended, markPutAway, type PutAway, putAwayMark } from '../../journal/put-away.ts'
import { findRun, listRuns, type RunFiles } from '../../journal/runs.ts'
import { viewOf } from '../../machine/decider.ts'
import { commandOn } from '../command-on.ts'
import type { Procedure } from '../procedure.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { readRun, snapshotOf } from './rebuild.ts'

/** A run that has changed hosts and has not ended. */
interface Unfinished {
  readonly files: RunFiles
  readonly says: string
  /** The command that leads back from there. */
  readonly end: 'abort' | 'rollback'
  /** A migration whose cluster is complete; only its finish is left. */
  readonly awaitsFinish: boolean
  /** Its evidence contradicts itself, or its journal cannot be read. */
  readonly needsPerson: boolean
  readonly rank: Procedure['rank']
}

type RunName = Pick<RunFiles, 'chain' | 'run'>

/** The other unfinished runs of a chain, the newest first. */
export const unfinishedBeside = (stateDir: string, { chain, run }: RunName): Unfinished[] =>
  listRuns(stateDir).flatMap((files) =>
    files.chain === chain && files.run !== run ? (unfinished(files) ?? []) : [],
  )

export function unfinished(files: RunFiles): Unfinished | null {
  if (putAwayMark(files) !== null) return null
  try {
    const run = readRun(files)
    const { final, tags, says, outcome, gate } = viewOf(snapshotOf(run))
    if (final || tags.has('untouched')) return null
    const { hasRollback, rank } = procedureIn(run.records)
    const isCommitted = tags.has('irreversible') && hasRollback === true
    const awaitsFinish = isCommitted && outcome?.went === 'well' && gate !== null
    return {
      files,
      says,
      end: isCommitted ? 'rollback' : 'abort',
      awaitsFinish,
      needsPerson: outcome?.name === 'needsHuman',
      rank,
    }
  } catch (thrown) {
    rethrowUnless(thrown)
    return {
      files,
      says: thrown.message,
      end: 'abort',
      awaitsFinish: false,
      needsPerson: true,
      rank: undefined,
    }
  }
}

export const waysOn = ({ files: { run }, end }: Unfinished, stateDir: string): string =>
  `\`${commandOn('resume', run, stateDir)}\` continues it, \`${commandOn(end, run, stateDir)}\` ends it`

function refuse(other: Unfinished | undefined, stateDir: string): void {
  if (other === undefined) return
  const { run } = other.files
  throw usage(
    `the run ${run} of this chain is not finished: ${other.says}`,
    `${waysOn(other, stateDir)}. If its hosts are gone: \`${commandOn('put-away', run, stateDir)}\``,
  )
}

/** Two unfinished runs of one chain would undo each other's preparations. */
export function refuseBesideOpen(
  stateDir: string,
  run: RunName,
  { rank }: Pick<Procedure, 'rank'> = {},
): void {
  if (rank === 'lastResort') return
  refuse(
    unfinishedBeside(stateDir, run).find(({ awaitsFinish }) => !(awaitsFinish && rank === 'upkeep')),
    stateDir,
  )
}

/** A run that began beside this one has to end first, because it relies on the cluster as it found it. */
export function refuseBehindNewer(stateDir: string, files: RunFiles): void {
  const order = listRuns(stateDir).map(({ run }) => run)
  refuse(
    unfinishedBeside(stateDir, files).find(
      (other) =>
        (other.rank !== undefined || isSuspended(files)) &&
        order.indexOf(other.files.run) < order.indexOf(files.run),
    ),
    stateDir,
  )
}

/** Puts the chain's other unfinished runs away, and returns their ids. */
export function putOthersAway(stateDir: string, run: RunName, mark: PutAway): string[] {
  return unfinishedBeside(stateDir, run).map(({ files }) => {
    markPutAway(files, mark)
    return files.run
  })
}

/** The run with that id. Without one the newest, unless that one ran beside an older one that is still open. */
export function currentRun(stateDir: string, wanted?: string): RunFiles {
  const newest = findRun(stateDir, wanted)
  if (wanted !== undefined || isSuspended(newest) || unfinished(newest) !== null) return newest
  return unfinishedBeside(stateDir, newest)[0]?.files ?? newest
}
