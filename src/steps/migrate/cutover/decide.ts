import { disarmDeadMan, keyOf } from '../../../host/dead-man/commands.ts'
import { commitDecision, sourceChanged } from '../../../host/fence/commit-decision.ts'
import { parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { onEach, runCommand, runOk, stuck } from '../../../step/run-command.ts'
import { done, fact, notYet } from '../../../step/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { isRecent, measureAll, refuseSpentBudget, roundMaxMs } from './round.ts'
import { hostsNamed } from './start-quorum.ts'

export const decide: MigrationStep<'decide'> = {
  name: 'decide',
  plan: ({ source }) => [
    `measure fence, guard, boot ids, warm nodes, room and ports once more, in one round of at most ${roundMaxMs} ms`,
    'disarm the dead-man switches of the waiting nodes for good, so that none stops a member after the decision, and make their permits durable',
    'check that a majority of the hosts has stored the journal',
    `change the decision file on ${source.spec.name} from open to committed, unless its fence, its guard or its boot id changed`,
  ],
  apply: async (context) => {
    const { source } = context
    // These run at once, so that the chain waits for one round trip, not three.
    const [roundAtMs] = await Promise.all([
      measuredLately(context),
      context.journalKept(),
      disarmWarm(context).then(refuseActed),
    ])
    // A slow host made the round too old.
    if (context.now() - roundAtMs > roundMaxMs) await measureAll(context)
    const asked = await commit(context)
    if (asked.exitCode === sourceChanged) throw stuck(`${source.spec.name}: ${asked.stdout.trim()}`)
    // The file right after the change, still under its lock. If it was not changed, `verify` reads whose decision
    // stands.
    const decision = asked.exitCode === 0 ? parseDecision(asked.stdout)?.decision : undefined
    return decision === undefined ? undefined : { decision }
  },
  changesOnly: async (context) => {
    await disarmWarm(context)
    await commit(context)
  },
  verify: (context, measured) =>
    measured?.decision === undefined
      ? readIt(context)
      : Promise.resolve(done({ decision: measured.decision })),
  irreversible: 'from here the cluster may produce a block; the old sequencer may never produce alone again',
  keepsJournal: 'beside',
}

/** Reads the decision after a crash or an attempt whose end was not seen. */
export const readDecision: MigrationStep<'readDecision'> = {
  name: 'readDecision',
  plan: ({ source }) => [`read the decision file on ${source.spec.name}`],
  apply: () => Promise.resolve(undefined),
  verify: (context) => readIt(context),
}

function commit(context: MigrationContext) {
  const { source } = context
  const bootId = fact(context, 'arm').bootIds[source.spec.name] ?? ''
  return runCommand(context, source, commitDecision(source.spec, bootId, keyOf(context)))
}

async function readIt(context: MigrationContext): ReturnType<MigrationStep<'decide'>['verify']> {
  const stands = parseDecision(await runOk(context, context.source, readDecisionFile(context.source.spec)))
  const key = keyOf(context)
  if (stands === null || stands.run !== key.run || stands.attempt !== key.attempt)
    return notYet(`${context.source.spec.name}: the decision file is not about this attempt`)
  return done({ decision: stands.decision })
}

/**
 * Disarms the dead-man switch of every warm node before the decision, because one that acted later would end a member
 * of the cluster. Those of the other peers were disarmed during the warm start. It also makes the permits durable, so
 * that the members return after a reboot without evha. If evha dies before the decision, the source's dead-man brings
 * the chain back, and the warm nodes keep waiting, fewer than a quorum.
 */
function disarmWarm(context: MigrationContext): Promise<Record<string, string>> {
  const warm = hostsNamed(context, fact(context, 'warmPeers').warm)
  return onEach(warm, (peer) => runOk(context, peer, disarmDeadMan(peer.spec, keyOf(context), 'member')))
}

function refuseActed(said: Readonly<Record<string, string>>): void {
  const acted = Object.keys(said).filter((name) => said[name] !== 'armed')
  if (acted.length > 0) throw stuck(`${acted.join(', ')}: its dead-man switch has stopped the waiting node`)
}

/** When the decisive round began: the one beside the warm start or for the gate if it is recent, or else a new one. */
async function measuredLately(context: MigrationContext): Promise<number> {
  refuseSpentBudget(context, context.now())
  const { roundAtMs } = fact(context, 'weighCommit')
  return roundAtMs !== null && isRecent(roundAtMs, context.now()) ? roundAtMs : measureAll(context)
}
