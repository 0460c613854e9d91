import { advice, evha } from '../../base/advice.ts'
import { inspectRoutes, type Routes } from '../../chain/da/access.ts'
import { forcedFindings } from '../../chain/da/forced.ts'
import { type DaPlace, daPlaceOf } from '../../chain/da/places.ts'
import { inheritedRoute } from '../../chain/da/polling.ts'
import { falseHeightsInWords, findCureOfUnsent, inspectStalls } from '../../chain/da/stalls.ts'
import { markedBlocksMax } from '../../chain/da/submitted-blocks.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import type { Build } from '../../evnode/version.ts'
import type { SourceFiles } from '../../host/source-files.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import type { StepContext } from '../../step-kit/step.ts'

/** Whether the sequencer's blocks reach DA, and whether each future member could submit. */
export async function daFindings(
  context: StepContext,
  live: SourceFiles,
  config: NodeConfig,
  build: Build | null,
): Promise<Omit<Routes, 'all'> & { readonly daPlaces: readonly DaPlace[] }> {
  const { source, nodes, runbook } = context
  const [{ all, findings, daPolls }, stalls] = await Promise.all([
    inspectRoutes(
      context,
      nodes,
      (host) => inheritedRoute(context, host, source, live),
      build,
      source.spec.name,
    ),
    stallFindings(context, config),
  ])
  return {
    findings: [...findings, ...stalls, ...forcedFindings(source.spec.name, config, runbook)],
    daPolls,
    daPlaces: all.map(daPlaceOf),
  }
}

/** The members get these heights with the store. */
async function stallFindings(context: StepContext, config: NodeConfig): Promise<Finding[]> {
  const { name } = context.source.spec
  const {
    progress,
    submitted,
    included: [stuck],
  } = await inspectStalls(context, [context.source], config)
  const seen = "the node's counters, against the times of its blocks"
  const found: Finding[] = []
  if (submitted?.rises === false)
    found.push(
      warns('da-not-submitted', name, {
        what: `no block after ${submitted.height} reaches DA${falseHeightsInWords(progress.map((one) => ({ name, ...one })))}`,
        why: 'the migration cannot be finished before a block of the cluster is on DA',
        cure: await findCureOfUnsent(context, context.source, evha('restart')),
        evidence: seen,
      }),
    )
  if (stuck?.rises === false)
    found.push(
      warns('da-inclusion-stuck', name, {
        what: `finality is stuck: its DA-included height stays at ${stuck.height}`,
        why: 'a single sequencer that has crashed has forgotten where its last blocks are on DA, and makes no further block final',
        cure: advice`${evha('restart')}; it finds up to ${markedBlocksMax} blocks on DA, and tells the store. If DA has pruned them, give the sequencer an archival DA node first`,
        evidence: seen,
      }),
    )
  return found
}
