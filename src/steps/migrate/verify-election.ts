import { progressOf } from '../../chain/da/progress.ts'
import { waitUntilConverged } from '../../cluster/converged.ts'
import { letLeaderReadDa } from '../../cluster/first-leader.ts'
import { bootstrapAgain } from '../../cluster/member/trial/smoke.ts'
import { eventsSinceStart, replayedIn } from '../../evm/client-log.ts'
import { wrongIn } from '../../evm/client-state.ts'
import { clientOf } from '../../evm/execution.ts'
import type { Replayed, Verified } from '../../step-kit/facts.ts'
import { done, fact } from '../../step-kit/step.ts'
import { seenUsers } from '../../traffic/users.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from './facts.ts'
import { expectedOf, membersOf, verifyCluster } from './members.ts'
import { untilDone } from './until-done.ts'

/** Waits until the members have elected a leader and continue the sequencer's chain. It restarts a member that does not join. */
export const verifyElection: MigrationStep<'verifyElection'> = {
  name: 'verifyElection',
  plan: ({ nodes, source, facts }) => [
    `on each of ${nodes.length} nodes: check that the process runs, that its RPC answers, that one node leads, and that its height rises`,
    'restart a member that does not join, at most twice, and only while the others have a leader',
    'restart a leader once if it was elected before it had read DA',
    `check that every member has the last block of ${source.spec.name}, and that the cluster's first block follows it`,
    ...(facts.check?.execution === undefined
      ? []
      : [
          "ask every member's execution client for the first block of the cluster: it must be that of the leader's",
        ]),
  ],
  apply: async (context) => {
    const notVoting = await waitForMembers(context)
    const isRestarted = await restartLeaderIfBehindDa(context, notVoting)
    return { notVoting: isRestarted ? await waitForMembers(context) : notVoting }
  },
  verify: async (context, measured) => {
    const all = await untilDone(context, { timeoutMs: 1_000, everyMs: 250 }, () => verifyCluster(context))
    if (all.done) return done(await reportOn(context, all.output))
    // The cluster continues without the members that could not join; the gate and the report name them.
    const joined = await verifyCluster(context, measured?.notVoting)
    return joined.done ? done(await reportOn(context, joined.output)) : all
  },
}

/** Returns the members that have not joined, each with the reason. */
const waitForMembers = (context: MigrationContext) =>
  waitUntilConverged(context, membersOf(context), {
    ...expectedOf(context),
    daAnswerMs: context.facts.weighCutover?.daAnswerMs,
    bootstrapAgain: (host) => bootstrapAgain(context, host),
  })

/**
 * A sequencer that once crashed may have marked no block as DA-included since, and every member inherits that gap with
 * the store. Only a follower reads DA, so the leader needs a restart then. A healthy chain has long included the head
 * that `check` saw, and costs no wait. True when the leader was restarted.
 */
async function restartLeaderIfBehindDa(
  context: MigrationContext,
  notVoting: Verified['notVoting'],
): Promise<boolean> {
  const check = fact(context, 'check')
  const members = membersOf(context).filter(({ spec }) => notVoting[spec.name] === undefined)
  const progress = await progressOf(context, members)
  if (progress.every(({ included, submitted }) => included >= Math.min(check.head, submitted))) return false
  const leader = async () => {
    const cluster = await verifyCluster(context, notVoting)
    return cluster.done ? cluster.output.leader : null
  }
  return letLeaderReadDa(context, { members, pace: check, leader })
}

async function reportOn(
  context: MigrationContext,
  cluster: Verified,
): Promise<MigrationFacts['verifyElection']> {
  warnOfWrongClients(context, cluster)
  const replayed = await replayOfLeader(context, cluster)
  return { ...cluster, ...(replayed === null ? {} : { replayed }), ...(await seenUsers(context)) }
}

/**
 * An execution client on another chain does not stop the run, because the cluster signs no height twice for it. But that
 * client gives its users wrong answers.
 */
function warnOfWrongClients(context: MigrationContext, { clients = {} }: Verified): void {
  for (const [name, why] of wrongIn(clients)) context.tell(`${name}: ${why}`)
}

/** The blocks that the leader replayed to its client. The chain waited for them, so they improve the next prediction. */
async function replayOfLeader(context: MigrationContext, cluster: Verified): Promise<Replayed | null> {
  const leader = context.nodes.find(({ spec }) => spec.name === cluster.leader)
  if (leader === undefined || clientOf(context, leader) === null) return null
  return replayedIn(await eventsSinceStart(context, leader))
}
