// The end of an abort that can neither undo nor complete its run. Every state is safe to leave, as it is for a lost
// workstation, so evha changes no node and puts the run away. The journal stays open for the clean-up.

import { advice, cited } from '../../base/advice.ts'
import { reads, script } from '../../base/command.ts'
import { blocked, type Failure } from '../../base/errors.ts'
import { whoDrives } from '../../host/who.ts'
import { epochOf } from '../../journal/copies/choose.ts'
import { markPutAway, putAwayMark } from '../../journal/put-away.ts'
import { journalName } from '../../journal/read-journal.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { listRuns } from '../../journal/runs.ts'
import { viewOf } from '../../machine/decider.ts'
import type { Host } from '../../step-kit/step.ts'
import type { DriveOptions, RunEnd } from '../api.ts'
import type { Procedure } from '../procedure.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { nextAfterAbort } from '../state/ends.ts'
import { silentAmong } from '../state/lost-hosts.ts'
import type { OpenRun } from '../state/open-run.ts'
import { readRun, snapshotOf } from '../state/rebuild.ts'
import { withRunbook } from '../with-runbook.ts'
import { realWorld } from '../world.ts'
import { readRunCopies, runsOn } from './catch-up.ts'
import { runDirOn } from './run-lease.ts'

/** A migration has its rollback, and the abort of an upkeep can leave out every host but one. */
export const isSuspendable = ({ hasRollback, rank }: Procedure): boolean => !hasRollback && rank !== 'upkeep'

/** Puts the run away, and lists what stays on its hosts. `failure` is what stopped the abort. */
export async function suspend(
  { files, journal, procedure, runbook, stateDir }: OpenRun,
  hosts: readonly Host[],
  failure: Failure | null,
  { observer, world = realWorld }: DriveOptions,
): Promise<RunEnd> {
  const view = viewOf(snapshotOf({ records: journal.records, runbook }))
  const silent = await silentAmong(hosts)
  markPutAway(files, { at: new Date(world.clock.now()).toISOString(), by: whoDrives() }, 'abort')
  const names = hosts.map(({ spec: { name } }) => (silent.includes(name) ? `${name} (no answer)` : name))
  observer.progress(`the abort ends the ${procedure.noun} here, and leaves every node as it is`)
  observer.progress(`not finished: ${view.says}`)
  observer.progress(`not cleaned: ${names.join(', ')}`)
  const next = nextAfterAbort(procedure, view, files.run, stateDir)
  return { run: files.run, outcome: 'suspended', exitCode: 6, failure, next }
}

/**
 * Throws EvhaError 'blocked' for a run that was put away, once a later run has changed who signs. The old steps would
 * start retired members, or remove new ones. The later run may be of another workstation, so the hosts are asked too.
 */
export async function refuseSuperseded(
  { files, journal, runbook, stateDir }: OpenRun,
  hosts: readonly Host[],
  nowMs: number,
): Promise<void> {
  const mark = putAwayMark(files)
  if (mark === null) return
  const isOther = (run: string) =>
    run !== files.run && run.startsWith(`${files.chain}-`) && run.length === files.run.length
  const refuseAfter = (run: string, records: readonly JournalRecord[]) => {
    if (procedureIn(records).rank === 'upkeep') return
    if (!viewOf(snapshotOf({ records, runbook })).tags.has('irreversible')) return
    // No abort can clean up after this run any more, so it is no longer suspended.
    markPutAway(files, mark)
    throw blocked(
      `the later run ${run} has taken the chain over, so the run ${files.run} stays ended`,
      withRunbook(advice`${cited('check')} shows what each host needs now`, runbook.path, stateDir),
    )
  }
  for (const here of listRuns(stateDir))
    if (isOther(here.run) && here.run > files.run) refuseAfter(here.run, readRun(here).records)
  // A run that ended before it had the lease has no epoch, and every earlier run has one.
  const epoch = epochOf(journal.records)
  const there = await Promise.all(hosts.map(runsOn))
  for (const run of new Set(there.flat().filter(isOther))) {
    const holders = hosts.filter((_, k) => there[k]?.includes(run))
    const ageMs = nowMs - Date.parse(journal.header.at)
    const isYounger = (await Promise.all(holders.map((host) => copyAgeMs(run, host)))).some(
      (ms) => ms + ageErrorMs < ageMs,
    )
    for (const copy of await readRunCopies(run, holders)) {
      if (copy.kind !== 'whole') continue
      const { records } = copy.content
      // A run's id has the time of its workstation, which may be behind. The hosts count the epochs, but a recovery may
      // have had only hosts that missed some. Two ages need neither.
      if (isYounger || run > files.run || (epoch > 0 && epochOf(records) > epoch)) refuseAfter(run, records)
    }
  }
}

/** A host tells whole seconds. */
const ageErrorMs = 2_000

/** The time since a host has last written its copy of a run, by its own clock; NaN when it does not say. */
async function copyAgeMs(run: string, { spec, remote }: Host): Promise<number> {
  const age = script(
    'at=$(stat -c %Y "$1")\nnow=$(date +%s)\necho "$((now - at))"',
    `${runDirOn(spec, run)}/${journalName}`,
  )
  const ended = await remote.run(reads('read the age of a journal', age))
  return ended.kind === 'finished' ? 1_000 * Number.parseInt(ended.stdout, 10) : Number.NaN
}
