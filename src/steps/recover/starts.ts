import { proveStarts } from '../../check/preflight/starts/prove.ts'
import { isIn, probeMembers } from '../../cluster/members.ts'
import { type Restoring, restoreTried } from '../../host/start-files/start-files.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import { onEach, runCommand } from '../../step-kit/run-command.ts'
import type { Survey } from './facts.ts'
import { fencedIn, having, keepsRunning, type RecoverContext, storesIn } from './survey.ts'

/** A recovery switches Raft off only at its end, so one version of the files serves the members and the sequencer. */
export const triedFiles: Restoring = { gate: 'recover', side: 'now' }

/** Shows that the node which will continue can start, and whether the members could start again. */
export async function proveRecovery(
  context: RecoverContext,
  seen: Survey,
): Promise<Pick<GateEvidence, 'starts'>> {
  const { source, quorum } = context
  const [single] = having(context, seen, 'single')
  if (single !== undefined && (await keepsRunning(context, single))) return {}
  const members = having(context, seen, 'member')
  const isRunning = (await probeMembers(context, members)).filter(isIn).length >= quorum
  return proveStarts(context, {
    gate: 'recover',
    earlier: context.facts.weighRecover?.starts,
    fallback: { mode: 'raft', on: members, needed: quorum },
    goal: { mode: 'any', on: isRunning && members.includes(source) ? [source] : storesIn(context, seen) },
    leaves: isRunning ? 'running cluster' : 'stopped chain',
  })
}

/** The node's program reads the stores, and needs its files for that. */
export const restoreEdited = (context: RecoverContext) =>
  onEach(fencedIn(context), (host) => runCommand(context, host, restoreTried(context, host.spec, triedFiles)))
