import { rethrowIfStopped } from '../../base/errors.ts'
import { clusterOf } from '../../cluster/found.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { proveHold, unprovedAmong } from '../../cluster/prove-hold.ts'
import { fact, type StepContext } from '../../step-kit/step.ts'
import type { Notes } from '../../traffic/facts.ts'
import type { BootstrapFacts } from './facts.ts'

/** With the leader's wait for its peers (node.md: P2P wait). */
const healthyMs = 150_000

/**
 * A new chain has no users yet, so nobody notices the trial's pause. A failure is a note, because an open bootstrap would
 * keep `evha restart` from installing another build.
 */
export async function proveBuild(context: StepContext<BootstrapFacts>): Promise<Notes> {
  const { runbook, nodes } = context
  // The trial takes one more member away.
  if (nodes.length < runbook.nodes.length) return {}
  const pace = fact(context, 'check')
  const leader = async () =>
    (await waitUntilHealthy(context, clusterOf(context, pace), { timeoutMs: healthyMs })).leader
  try {
    const unproved = await unprovedAmong(context, nodes)
    if (unproved.length === 0) return {}
    // A follower needs one election less.
    const leads = await leader()
    const host = unproved.find(({ spec }) => spec.name !== leads) ?? context.source
    // The next step installs the proxies.
    const withoutRoute = { ...runbook, traffic: { ...runbook.traffic, route: null } }
    await proveHold({ ...context, runbook: withoutRoute }, { host, pace, leader })
    return {}
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    await leader()
    return {
      notes: [
        `evha could not prove that the guard can stop this build from signing: ${thrown.message}. Before you let users in, type \`evha restart RUNBOOK\` to repeat the test, or add --binary FILE for another build`,
      ],
    }
  }
}
