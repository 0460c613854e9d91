import type { Command } from '../../base/command.ts'
import { inspectRoutes } from '../../chain/da/access.ts'
import { forcedFindings } from '../../chain/da/forced.ts'
import { inspectStalls } from '../../chain/da/stalls.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import type { SourceFiles } from '../../host/source-files.ts'
import { withVariables } from '../../host/systemd/started-node.ts'
import { type Finding, warns } from '../../step/finding.ts'
import { runOk } from '../../step/run-command.ts'
import type { Host, StepContext } from '../../step/step.ts'

/** Whether the sequencer's blocks reach DA, and whether each future member could submit. */
export async function daFindings(
  context: StepContext,
  live: SourceFiles,
  config: NodeConfig,
): Promise<Finding[]> {
  const { source, nodes, runbook } = context
  const on = (host: Host) => (command: Command) => runOk(context, host, command)
  // A peer's own environment file may give it another route than the source's.
  const routeOn = async (host: Host) =>
    host === source
      ? config
      : effectiveConfig({ ...live, unit: await withVariables(on(host), live.unit, '', on(source)) })
  const [routes, stalls] = await Promise.all([
    inspectRoutes(context, nodes, routeOn, source.spec.name),
    stallFindings(context, config),
  ])
  return [...routes.findings, ...stalls, ...forcedFindings(source.spec.name, config, runbook)]
}

/** The members get these heights with the store. */
async function stallFindings(context: StepContext, config: NodeConfig): Promise<Finding[]> {
  const { name, unit } = context.source.spec
  const {
    submitted,
    included: [stuck],
  } = await inspectStalls(context, [context.source], config)
  const seen = "the node's counters, against the times of its blocks"
  const found: Finding[] = []
  if (submitted?.rises === false)
    found.push(
      warns(
        'da-not-submitted',
        name,
        `no block after ${submitted.height} reaches DA`,
        'the migration cannot be finished before a block of the cluster is on DA',
        `read what DA answers: journalctl -u ${unit} | grep 'DA.*submission failed'`,
        seen,
      ),
    )
  if (stuck?.rises === false)
    found.push(
      warns(
        'da-inclusion-stuck',
        name,
        `finality is stuck: its DA-included height stays at ${stuck.height}`,
        'after a crash, a single sequencer makes no further block final; after the migration the members catch up, if DA still has those blocks',
        'if DA has pruned them, name an archival DA node in the runbook: node.da.address',
        seen,
      ),
    )
  return found
}
