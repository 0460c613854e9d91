import { answeringPeer } from '../../../check/preflight/answering-peer.ts'
import { linkFindings, seedingFindings } from '../../../check/preflight/links.ts'
import type { NodeConfig } from '../../../evnode/config/config.ts'
import { executionClientOf } from '../../../evnode/execution.ts'
import { cosmosProblem } from '../../../evnode/genesis.ts'
import { nodeCommand } from '../../../evnode/unit/unit.ts'
import type { SourceFiles } from '../../../host/source-files.ts'
import { blocks, type Finding, tried } from '../../../step-kit/finding.ts'
import type { Host } from '../../../step-kit/step.ts'
import { closedRpc } from '../../../traffic/talkers/closed-rpc.ts'
import { talkerFindings } from '../../../traffic/talkers/route.ts'
import type { MigrationContext } from '../facts.ts'
import { p2pPortsOf } from './live-sequencer.ts'

/** Whether the hosts reach each other. A probe that fails adds its finding to `failures`. */
export async function connectionFindings(
  context: MigrationContext,
  failures: Finding[],
  config: NodeConfig | null,
): Promise<Finding[]> {
  const { source, nodes } = context
  const found = await Promise.all([
    tried(failures, source, () => linkFindings(context, p2pPortsOf(source, config))),
    tried(failures, source, () => seedingFindings(context)),
    nodes.includes(source) ? tried(failures, source, () => answeringPeer(context)) : [],
  ])
  return found.flatMap((one) => one ?? [])
}

/** What the sequencer's users will notice of the migration. */
export async function userFindings(
  context: MigrationContext,
  live: SourceFiles,
  config: NodeConfig,
): Promise<Finding[]> {
  const hasClient = executionClientOf(nodeCommand(live.unit)) !== null
  const talkers = await talkerFindings(context, { host: context.source, config, hasClient })
  return [...talkers, ...closedRpc(context, config)]
}

/** evha cannot migrate a Cosmos SDK chain, so no other finding matters there. */
export function cosmosFinding({ spec }: Host, { genesisText }: SourceFiles): Finding | null {
  const cosmos = cosmosProblem(genesisText)
  if (cosmos === null) return null
  const { problem, why, cure } = cosmos
  return blocks('cosmos-chain', spec.name, {
    what: problem,
    why,
    cure,
    evidence: 'its genesis.json has app_state',
  })
}
