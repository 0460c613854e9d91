import { inspectStanding } from '../../check/inspect/standing.ts'
import { type Producing, producingIn } from '../../check/producing.ts'
import { judge } from '../../check/verdict.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { lastSeen, paceIn } from '../../run/report/who-produces.ts'
import { currentRun } from '../../run/state/other-runs.ts'
import { snapshotOf as machineOf, readRun } from '../../run/state/rebuild.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import { unlessUnread } from '../../step-kit/run-command.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { afterLogins, snapshotOf } from './check.ts'
import { readLastCheck } from './last-check.ts'

/**
 * Who produces the chain of a run on this workstation, over its own connections; never asks for a passphrase. A cluster gets the
 * verdict of `check`.
 */
export async function askHostsOf(stateDir: string, run: string | undefined): Promise<Producing | null> {
  const stored = readRun(currentRun(stateDir, run))
  const { records, runbook: began } = stored
  const chain = machineOf(stored).context.facts['check'] as Partial<SeenChain> | undefined
  // A recovery may have made another node the sequencer.
  const seen = lastSeen(records, began.source.name)
  const source = began.nodes.find(({ name }) => seen?.by === 'single' && name === seen.node) ?? began.source
  const wasCluster = lastSeen(records.filter(sawNoDowntime), began.source.name)?.by === 'cluster'
  const ask = async (context: StepContext): Promise<Producing> => {
    if (!wasCluster) {
      const producing = producingIn(await inspectStanding(context, paceIn(chain)))
      if (producing.by !== 'cluster') return producing
    }
    const last = readLastCheck(stateDir, began.chain)
    const snapshot = await afterLogins(context, (loggedIn, logins) =>
      snapshotOf(context, loggedIn, logins, last),
    )
    const { state, spare, cause, roster } = judge(snapshot)
    const producing = producingIn(snapshot, roster)
    if (producing.by === 'single') return producing
    const says = cause === null ? producing.says : `${producing.says}; ${cause.host}: ${cause.what}`
    return { ...producing, says, state, spare }
  }
  return unlessUnread(() => withoutRun({ ...began, source }, { ask: undefined }, ask))
}

const sawNoDowntime = (record: JournalRecord) =>
  record.type !== 'ended' ||
  ['single', 'cluster'].includes((record.producing as Producing | undefined)?.by ?? '')
