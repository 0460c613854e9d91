import { WhyNot } from '../../base/why-not.ts'
import { lazyMs } from '../../chain/lazy.ts'
import { convergedIn, type Expected } from '../../cluster/converged.ts'
import { probeMembers } from '../../cluster/members.ts'
import type { Verified } from '../../step-kit/facts.ts'
import { done, fact, type Host, notYet, type Verdict } from '../../step-kit/step.ts'
import { headNotedBeforeStop } from './cutover/hold-users.ts'
import type { MigrationContext } from './facts.ts'
import { proveLinkOnDa } from './link-on-da.ts'

/** The members of the cluster: the peers with proved content, and the source. */
export const membersOf = (context: MigrationContext): Host[] => [
  ...hostsNamed(context, fact(context, 'proveEqual').equal),
  context.source,
]

export const hostsNamed = (context: MigrationContext, names: readonly string[]): Host[] =>
  context.nodes.filter((host) => names.includes(host.spec.name))

/** The chain of the single sequencer, which the members continue. */
export function expectedOf(context: MigrationContext): Expected {
  const { blockTimeMs, execution } = fact(context, 'check')
  return {
    quorum: context.quorum,
    last: fact(context, 'stopSource').height,
    noted: headNotedBeforeStop(context),
    blockTimeMs,
    lazyMs: lazyMs(context),
    client: execution ?? null,
    ...(context.facts.verifyElection === undefined
      ? { proveOnDa: () => proveLinkOnDa(context) }
      : { proved: context.facts.verifyElection }),
  }
}

/** Done when the members vote and continue the sequencer's chain. `leftOut`: the members that do not count, and why. */
export async function verifyCluster(
  context: MigrationContext,
  leftOut: Verified['notVoting'] = {},
): Promise<Verdict<Verified>> {
  const seen = await probeMembers(context, membersOf(context))
  const counted = seen.filter(({ host }) => leftOut[host.spec.name] === undefined)
  const cluster = await convergedIn(context, counted, expectedOf(context))
  if (cluster instanceof WhyNot) return notYet(cluster.why)
  return done({
    ...cluster,
    notVoting: { ...fact(context, 'proveEqual').different, ...leftOut },
    hashContinuity: true,
    firstClusterHeight: fact(context, 'stopSource').height + 1,
  })
}
