import { progressOf } from '../../chain/da/progress.ts'
import { convergedIn, waitUntilConverged } from '../../cluster/converged.ts'
import { letLeaderReadDa } from '../../cluster/first-leader.ts'
import { bootstrapAgain } from '../../cluster/member/trial/smoke.ts'
import { probeMembers } from '../../cluster/members.ts'
import { eventsSinceStart, replayedIn } from '../../evm/client-log.ts'
import { wrongIn } from '../../evm/client-state.ts'
import { clientOf } from '../../evm/execution.ts'
import type { Verified } from '../../step/facts.ts'
import { until } from '../../step/run-command.ts'
import { done, fact, notYet } from '../../step/step.ts'
import { seenUsers } from '../../traffic/users.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from './facts.ts'
import { expectedOf, membersOf } from './members.ts'

export const verifyElection: MigrationStep<'verifyElection'> = {
  name: 'verifyElection',
  plan: ({ nodes, source, facts }) => [
    `on each of ${nodes.length} nodes: process up, RPC open, one leader, heights advance`,
    'a member that stays away is restarted, at most twice, beside a leader and a quorum of others',
    'a leader that was elected before it had read DA is restarted once',
    `the last block of ${source.spec.name} has the same hash everywhere and the first block of the cluster links to it`,
    ...(facts.check?.execution === undefined
      ? []
      : [
          "ask every member's execution client for the first block of the cluster: it must be that of the leader's",
        ]),
  ],
  apply: async (context) => {
    const notVoting = await converge(context)
    const isRestarted = await firstLeaderReadsDa(context, notVoting)
    return { notVoting: isRestarted ? await converge(context) : notVoting }
  },
  verify: async (context, measured) => {
    let why = ''
    const seen = await until(context, { timeoutMs: 1_000, everyMs: 250 }, async () => {
      const look = await verified(context)
      if (typeof look === 'object') return look
      why = look
      return null
    })
    if (seen !== null) return done(await withFigures(context, telling(context, seen)))
    // The cluster continues without the members that could not be brought in; the gate and the report name them.
    const without = await verified(context, measured?.notVoting ?? {})
    return typeof without === 'object'
      ? done(await withFigures(context, telling(context, without)))
      : notYet(why)
  },
}

const converge = (context: MigrationContext) =>
  waitUntilConverged(context, membersOf(context), {
    ...expectedOf(context),
    daAnswerMs: context.facts.weighCutover?.daAnswerMs,
    bootstrapAgain: (host) => bootstrapAgain(context, host),
  })

/**
 * A sequencer that has crashed may have included no block since. Every member gets that gap
 * with the store. A healthy one has long included the head of the check, and costs no wait.
 */
async function firstLeaderReadsDa(
  context: MigrationContext,
  notVoting: Verified['notVoting'],
): Promise<boolean> {
  const check = fact(context, 'check')
  const members = membersOf(context).filter(({ spec }) => notVoting[spec.name] === undefined)
  const progress = await progressOf(context, members)
  if (progress.every(({ included, submitted }) => included >= Math.min(check.head, submitted))) return false
  const leader = async () => {
    const cluster = await verified(context, notVoting)
    return typeof cluster === 'string' ? '' : cluster.leader
  }
  return letLeaderReadDa(context, { members, pace: check, leader })
}

/**
 * A wrong client does not stop the run, because the cluster signs no height twice for it. But that client answers its
 * users wrongly.
 */
function telling(context: MigrationContext, seen: Verified): Verified {
  for (const [name, why] of wrongIn(seen.clients ?? {})) context.tell(`${name}: ${why}`)
  return seen
}

const withFigures = async (
  context: MigrationContext,
  seen: Verified,
): Promise<MigrationFacts['verifyElection']> => ({
  ...(await withReplay(context, seen)),
  ...(await seenUsers(context)),
})

/**
 * Adds what the leader replayed to its client: the chain waited for that, and it improves the next window's prediction.
 */
async function withReplay(
  context: MigrationContext,
  seen: Verified,
): Promise<MigrationFacts['verifyElection']> {
  const leader = context.nodes.find(({ spec }) => spec.name === seen.leader)
  if (leader === undefined || clientOf(context, leader) === null) return seen
  const replayed = replayedIn(await eventsSinceStart(context, leader))
  return replayed === null ? seen : { ...seen, replayed }
}

/** The cluster, or a sentence on what is still missing. `given`: members that do not count, and why. */
export async function verified(
  context: MigrationContext,
  given: Readonly<Record<string, string>> = {},
): Promise<Verified | string> {
  const seen = await probeMembers(context, membersOf(context))
  const counted = seen.filter(({ host }) => given[host.spec.name] === undefined)
  const cluster = await convergedIn(context, counted, expectedOf(context))
  if (typeof cluster === 'string') return cluster
  return {
    ...cluster,
    notVoting: { ...fact(context, 'proveEqual').different, ...given },
    hashContinuity: true,
    firstClusterHeight: fact(context, 'stopSource').height + 1,
  }
}
