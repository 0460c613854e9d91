import { rethrowUnless } from '../../base/errors.ts'
import { listRuns } from '../../journal/runs.ts'
import type { AskedDrill, DrillRound } from '../../steps/drill/facts.ts'
import type { Report } from '../api.ts'
import { readRun, type StoredRun, snapshotOf } from '../state/rebuild.ts'
import { spreadOf } from '../state/rehearsal-record.ts'

/** The figures of a drill's rounds. */
export const drillFigures = (rounds: readonly DrillRound[]) => ({
  gap: spreadOf(rounds.flatMap(({ gapMs }) => gapMs ?? [])),
  allVoting: spreadOf(rounds.flatMap(({ allVotingMs }) => allVotingMs ?? [])),
})

/** How many earlier runs to read for it. */
const runsMax = 50

/** The last drill of the chain before this one with the same kind of failure; null if absent. */
export function earlierDrill(
  stateDir: string,
  { header }: StoredRun,
): NonNullable<Report['drill']>['earlier'] {
  const earlier = listRuns(stateDir)
    .filter(({ chain, run }) => chain === header.chain && run !== header.run)
    .slice(0, runsMax)
  for (const files of earlier) {
    const stored = readOrNull(files)
    if (stored === null || stored.header.procedure !== header.procedure || stored.header.at >= header.at)
      continue
    const by = ({ asked }: StoredRun['header']) => (asked as AskedDrill | undefined)?.by
    const seen = snapshotOf(stored).context.facts['seeWhole'] as { rounds: DrillRound[] } | undefined
    if (by(stored.header) !== by(header) || seen === undefined) continue
    return { run: stored.header.run, at: stored.header.at, ...drillFigures(seen.rounds) }
  }
  return null
}

/** An unreadable journal must not prevent the report on this run. */
function readOrNull(files: Parameters<typeof readRun>[0]): StoredRun | null {
  try {
    return readRun(files)
  } catch (thrown) {
    rethrowUnless(thrown)
    return null
  }
}
