import type { Decision } from '../../../base/names.ts'
import { disarmDeadMan, fencingToken } from '../../../host/dead-man/commands.ts'
import { commitDecision, sourceChanged } from '../../../host/fence/commit-decision.ts'
import { parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { onEach, runCommand, runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, fact, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { hostsNamed } from '../members.ts'
import { isRecent, measureAll, refuseSpentBudget, roundMaxMs } from './round.ts'

/** The point of no return: changes the decision file on the source from open to committed. */
export const decide: MigrationStep<'decide'> = {
  name: 'decide',
  plan: ({ source }) => [
    `check the fence, the store's lock, reboots, the waiting members, disk space and ports once more, within ${roundMaxMs} ms`,
    'disarm the dead-man switches of the waiting members, so that none is stopped after the commit, and let those members start after a reboot',
    'check that a majority of the hosts has stored the journal',
    `change the decision file on ${source.spec.name} from open to committed, unless that host has rebooted, or has lost its fence or the store's lock`,
  ],
  apply: async (context) => {
    // These run at once, so that the chain waits for one round trip, not three.
    const [roundAtMs] = await Promise.all([
      ensureRecentRound(context),
      context.journalKept(),
      disarmWarm(context).then(refuseFiredSwitches),
    ])
    // A slow host made the round too old.
    if (context.now() - roundAtMs > roundMaxMs) await measureAll(context)
    const decision = await commitOrThrow(context)
    return decision === undefined ? undefined : { decision }
  },
  changesOnly: async (context) => {
    await disarmWarm(context)
    await sendCommit(context)
  },
  verify: (context, measured) =>
    measured?.decision === undefined
      ? verifyDecision(context)
      : Promise.resolve(done({ decision: measured.decision })),
  irreversible: 'from here the cluster may produce a block; the old sequencer may never produce alone again',
  keepsJournal: 'beside',
}

/** Reads the decision after a crash or an attempt whose end was not seen. */
export const readDecision: MigrationStep<'readDecision'> = {
  name: 'readDecision',
  plan: ({ source }) => [`read the decision file on ${source.spec.name}`],
  apply: () => Promise.resolve(undefined),
  verify: (context) => verifyDecision(context),
}

/** When the decisive round began: the one beside the warm start or for the gate if it is recent, or else a new one. */
async function ensureRecentRound(context: MigrationContext): Promise<number> {
  refuseSpentBudget(context, context.now())
  const { roundAtMs } = fact(context, 'weighCommit')
  return roundAtMs !== null && isRecent(roundAtMs, context.now()) ? roundAtMs : measureAll(context)
}

/**
 * Disarms the dead-man switch of every warm node before the decision, because one that acted later would end a member
 * of the cluster. Those of the other peers were disarmed during the warm start. It also makes the permits durable, so
 * that the members return after a reboot without evha. If evha dies before the decision, the source's dead-man brings
 * the chain back, and the warm nodes keep waiting, fewer than a quorum.
 */
function disarmWarm(context: MigrationContext): Promise<Record<string, string>> {
  const warm = hostsNamed(context, fact(context, 'warmPeers').warm)
  return onEach(warm, (peer) =>
    runOk(context, peer, disarmDeadMan(peer.spec, fencingToken(context), 'member')),
  )
}

function refuseFiredSwitches(said: Readonly<Record<string, string>>): void {
  const fired = Object.keys(said).filter((name) => said[name] !== 'armed')
  if (fired.length > 0) throw stuck(`${fired.join(', ')}: its dead-man switch has stopped the waiting node`)
}

/**
 * Returns what the file says right after the change, still under its lock. Returns undefined if the file was not changed;
 * `verify` then reads which decision it has. Throws when the source is no longer as it was measured.
 */
async function commitOrThrow(context: MigrationContext): Promise<Decision | undefined> {
  const { exitCode, stdout } = await sendCommit(context)
  if (exitCode === sourceChanged) throw stuck(`${context.source.spec.name}: ${stdout.trim()}`)
  return exitCode === 0 ? parseDecision(stdout)?.decision : undefined
}

function sendCommit(context: MigrationContext) {
  const { source } = context
  const bootId = fact(context, 'arm').bootIds[source.spec.name] ?? ''
  return runCommand(context, source, commitDecision(source.spec, bootId, fencingToken(context)))
}

async function verifyDecision(context: MigrationContext): ReturnType<MigrationStep<'decide'>['verify']> {
  const recorded = parseDecision(await runOk(context, context.source, readDecisionFile(context.source.spec)))
  const key = fencingToken(context)
  if (recorded === null || recorded.run !== key.run || recorded.attempt !== key.attempt)
    return notYet(`${context.source.spec.name}: the decision file is not about this attempt`)
  return done({ decision: recorded.decision })
}
