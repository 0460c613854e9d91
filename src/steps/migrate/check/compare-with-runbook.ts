import { paceFindings, predictPace } from '../../../check/preflight/as-member/pace.ts'
import { unknownSettings } from '../../../check/preflight/as-member/unknown-settings.ts'
import { daFindings } from '../../../check/preflight/da-findings.ts'
import {
  besideUnits,
  inspectHosts,
  seenFindings,
  unitFindings,
} from '../../../check/preflight/inspect-hosts.ts'
import { liveFindings } from '../../../check/preflight/live-findings.ts'
import { dialled, largestOf, roundTrips } from '../../../check/preflight/round-trips.ts'
import type { Serving } from '../../../check/preflight/starters/who-serves.ts'
import { buildOf } from '../../../check/preflight/survey.ts'
import { timingFindings } from '../../../check/preflight/timing-findings.ts'
import { runsOldLauncher } from '../../../cluster/single/container.ts'
import { executionFact } from '../../../evm/execution.ts'
import { nodeCommand } from '../../../evnode/unit/unit.ts'
import { oldLauncher } from '../../../host/container/container-findings.ts'
import { type RawFinding, tried } from '../../../step-kit/finding.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'
import { connectionFindings, cosmosFinding, userFindings } from './findings.ts'
import { type LiveSequencer, readSequencerFiles, withConfig, withLiveDefaults } from './live-sequencer.ts'
import { factsOfFiles } from './sequencer-facts.ts'

export interface Comparison {
  readonly findings: readonly RawFinding[]
  readonly facts: MigrationFacts['check'] | null
  /** Hosts on which a process runs the node outside its unit; what it does there is unknown. */
  readonly besideUnits: ReadonlySet<string>
}

/** Compares the live sequencer and every host with what the runbook asks for. */
export async function compareWithRunbook(given: MigrationContext, serving: Serving): Promise<Comparison> {
  const findings: RawFinding[] = []
  const isSourceReachable = given.nodes.includes(given.source)
  const files = isSourceReachable
    ? await tried(findings, given.source, () => readSequencerFiles(given))
    : null
  if (files === null) return inspectAll(given, serving, null, findings)
  const cosmos = cosmosFinding(given.source, files)
  if (cosmos !== null) return { findings: [cosmos], facts: null, besideUnits: new Set() }
  const { source } = given
  if (await tried(findings, source, () => runsOldLauncher(given, source, files.unit)))
    findings.push({ ...oldLauncher(source.spec), level: 'blocks' })
  const sequencer = withConfig(files)
  return inspectAll(withLiveDefaults(given, sequencer), serving, sequencer, findings)
}

/** Adds to `findings`. Without the sequencer's files it leaves out the checks that need them. */
async function inspectAll(
  context: MigrationContext,
  { apart }: Serving,
  sequencer: LiveSequencer | null,
  findings: RawFinding[],
): Promise<Comparison> {
  const { files: live = null, config = null } = sequencer ?? {}
  const { source } = context
  const hosts = await inspectHosts(context, findings)
  const { seen } = hosts
  const onSource = seen.find(({ host }) => host === source) ?? null
  const [connections, links, chain, unitNeeds, talkers, unknown, da] = await Promise.all([
    connectionFindings(context, findings, config),
    roundTrips(context, context.nodes.map(dialled)),
    live === null ? null : tried(findings, source, () => liveFindings(context, live, config, onSource)),
    live === null || config === null ? [] : unitFindings(context, findings, seen, live.unit),
    live === null || config === null ? [] : userFindings(context, live, config),
    live === null || config === null
      ? null
      : tried(findings, source, () => unknownSettings(context, source, live)),
    live === null || config === null
      ? null
      : daFindings(context, live, config, onSource && buildOf(onSource.survey)),
  ])
  const rttMaxMs = largestOf(links)
  const pace = config === null ? null : await predictPace(context, config.blockTimeMs, links)
  findings.push(
    ...(pace === null ? [] : paceFindings(context.runbook, pace)),
    ...(chain?.findings ?? []),
    ...connections,
    ...(da?.findings ?? []),
    ...timingFindings(context.runbook, source.spec.name, rttMaxMs),
    ...unitNeeds,
    ...seenFindings(context, hosts, live?.unit ?? null, apart),
    ...talkers,
    ...(unknown ?? []),
  )
  const isComplete = live !== null && config !== null && onSource !== null && chain?.facts
  return {
    findings,
    besideUnits: besideUnits(seen),
    facts: isComplete
      ? {
          ...chain.facts,
          ...factsOfFiles(live, config, onSource.survey),
          ...(source.spec.signerFile === undefined ? {} : { signerFile: source.spec.signerFile }),
          user: source.spec.user ?? live.unitState.user,
          rttMaxMs,
          daPolls: da?.daPolls ?? [],
          daPlaces: da?.daPlaces ?? [],
          ...(pace === null ? {} : { pace }),
          ...executionFact(nodeCommand(live.unit)),
        }
      : null,
  }
}
