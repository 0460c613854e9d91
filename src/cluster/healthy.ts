import { EvhaError, rethrowIfStopped } from '../base/errors.ts'
import { WhyNot } from '../base/why-not.ts'
import { headOf } from '../chain/head.ts'
import { wrongIn } from '../evm/client-state.ts'
import type { Head, SeenChain } from '../step-kit/facts.ts'
import { stuck, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { type ConvergedCluster, convergedIn, type Expected } from './converged.ts'
import { refusingLoops } from './crash-loop.ts'
import { explainStatus, isIn, type MemberStatus, probeMembers } from './members.ts'
import { markCutOff } from './raft-state.ts'
import { explainingWait } from './why-waiting.ts'

/** A cluster that runs already, and what its chain is like. */
export interface RunningCluster {
  readonly members: readonly Host[]
  readonly quorum: number
  readonly chain: Pick<SeenChain, 'blockTimeMs' | 'lazyIntervalMs' | 'execution'>
}

export interface HealthWaits {
  readonly timeoutMs: number

  /** Is called with each inspection after which the cluster was not healthy. */
  readonly beside?: (seen: readonly MemberStatus[]) => Promise<void> | void
}

/**
 * Waits until every member is up, has every block there was at the first inspection, follows the chain, and has an execution
 * client at the same height: then each of them could lead. Throws what is missing when the time is out.
 */
export async function waitUntilHealthy(
  context: CommonContext,
  cluster: RunningCluster,
  waits: HealthWaits,
): Promise<ConvergedCluster> {
  const healthy = await awaitHealth(context, cluster, waits)
  if (healthy instanceof EvhaError) throw healthy
  if (healthy instanceof WhyNot) throw stuck(healthy.why)
  return healthy
}

/** The same, but it returns what is missing. */
export async function healthyWithin(
  context: CommonContext,
  cluster: RunningCluster,
  waits: HealthWaits,
): Promise<ConvergedCluster | WhyNot> {
  const healthy = await awaitHealth(context, cluster, waits)
  return healthy instanceof EvhaError ? new WhyNot(`${healthy.message}; ${healthy.hint}`) : healthy
}

/** An error is that of a member which ends at each start. */
async function awaitHealth(
  context: CommonContext,
  cluster: RunningCluster,
  { timeoutMs, beside }: HealthWaits,
): Promise<ConvergedCluster | EvhaError | WhyNot> {
  let noted: Head | null = null
  let why = 'no node reports its head'
  const { lazyIntervalMs = 0 } = cluster.chain
  const waits = { timeoutMs: timeoutMs + lazyIntervalMs, everyMs: 250 }
  const explained = explainingWait(context)
  // `beside` may cure a single member.
  const refuseLoops = refusingLoops(
    context,
    cluster.members,
    beside === undefined ? cluster.members.length : cluster.quorum,
  )
  const healthy = await until(context, waits, async () => {
    const seen = await probeMembers(context, cluster.members)
    noted ??= await highest(context, seen)
    if (noted !== null) {
      const converged = await convergedIn(context, seen, expectedAfter(noted, cluster))
      const wrong =
        converged instanceof WhyNot
          ? converged
          : (wrongClients(converged) ?? (await cutOffMember(context, seen)))
      if (wrong === null) return converged
      why = await explained(seen, wrong.why)
    } else await explained(seen, why)
    await beside?.(seen)
    return refuseLoops().then(
      () => null,
      (thrown: unknown) => {
        rethrowIfStopped(thrown, context.signal)
        return thrown
      },
    )
  })
  return healthy ?? new WhyNot(why)
}

async function cutOffMember(context: CommonContext, seen: readonly MemberStatus[]): Promise<WhyNot | null> {
  const out = (await markCutOff(context, seen)).find((one) => !isIn(one))
  return out === undefined ? null : new WhyNot(`${out.host.spec.name}: ${explainStatus(out, 'wait')}`)
}

/** The newest block that any member has: who has it as well has caught up. */
async function highest(context: CommonContext, seen: readonly MemberStatus[]): Promise<Head | null> {
  const [first] = seen.toSorted((one, other) => (other.height ?? 0) - (one.height ?? 0))
  return first === undefined || first.height === null ? null : headOf(context, first.host)
}

/** From that block on; a lazy chain is not waited for: that everybody has the block is enough. */
function expectedAfter(noted: Head, { quorum, chain }: RunningCluster): Expected {
  const { blockTimeMs, lazyIntervalMs = 0, execution } = chain
  return {
    quorum,
    last: lazyIntervalMs === 0 ? noted.height : Math.max(1, noted.height - 1),
    noted,
    blockTimeMs,
    lazyMs: lazyIntervalMs,
    client: execution ?? null,
  }
}

/** A node leads whatever its client lacks, and makes no block until that has caught up (node.md: Replay). */
function wrongClients({ clients = {} }: ConvergedCluster): WhyNot | null {
  const wrong = wrongIn(clients).map(([name, said]) => `${name}: ${said}`)
  return wrong.length === 0 ? null : new WhyNot(wrong.join('; '))
}
