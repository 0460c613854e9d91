import { copiedClientOf } from '../../../evm/client-copy/place.ts'
import { installFindings } from '../../../evm/install/findings.ts'
import { planClient } from '../../../evm/install/plan.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import type { Finding } from '../../../step-kit/finding.ts'
import { orNull } from '../../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../../step-kit/step.ts'
import { lostFindings } from './client-findings.ts'
import { platformFindings } from './client-platform.ts'

/** The names of the hosts on which evha will install an execution client, and their findings. */
export async function missingClients(
  context: NodesContext,
  hosts: readonly Host[],
  flags: ExecutionClient,
): Promise<{ readonly names: ReadonlySet<string>; readonly findings: readonly Finding[] }> {
  const { source } = context
  // A host that fails gets its finding when its client is inspected.
  const planned = await Promise.all(
    hosts.map((host) => orNull(context, () => planClient(context, { from: source, host }, flags))),
  )
  const plans = planned.filter((plan) => plan !== null)
  const isPruned = plans.length > 0 && (await context.rpc(source).block(1)).kind === 'missing'
  const misfits = await Promise.all(
    plans.map((plan) =>
      orNull(context, () => platformFindings(context, plan, plan.running.runs.kind === 'container')),
    ),
  )
  return {
    names: new Set(plans.map(({ host }) => host.spec.name)),
    findings: plans.flatMap((plan, k) => {
      const { spec } = plan.host
      const lost = isPruned && copiedClientOf(spec) === null ? 1 : null
      return [
        ...installFindings(plan),
        ...(misfits[k] ?? []),
        ...lostFindings({ host: spec.name, lost }, null),
      ]
    }),
  }
}
