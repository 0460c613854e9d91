import { failureOf } from '../../base/errors.ts'
import { listRuns } from '../../journal/runs.ts'
import type { Described } from '../json/fields.ts'
import type { listedRunSchema } from '../json/status.ts'
import { statusOf } from './report.ts'

/** One run of a state directory, in a line. */
export type ListedRun = Described<typeof listedRunSchema>

/** Every run on this workstation, the newest first. */
export const runsIn = (stateDir: string): ListedRun[] =>
  listRuns(stateDir).map(({ run, chain, startedAt }) => {
    const known = { run, chain, beganAt: startedAt }
    try {
      const { procedure, state, outcome, running, putAway } = statusOf(stateDir, run)
      const status = { procedure, state, outcome, running, ...(putAway === undefined ? {} : { putAway }) }
      return { ...known, status, why: null }
    } catch (thrown) {
      return { ...known, status: null, why: failureOf(thrown).message }
    }
  })
