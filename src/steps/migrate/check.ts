import { rethrowUnless } from '../../base/errors.ts'
import { answeringPeer } from '../../check/preflight/answering-peer.ts'
import { paceFindings, predictPace } from '../../check/preflight/as-member/pace.ts'
import { daFindings } from '../../check/preflight/da-findings.ts'
import { besideUnits, inspectHosts, seenFindings, unitFindings } from '../../check/preflight/inspect-hosts.ts'
import { linkFindings, seedingFindings } from '../../check/preflight/links.ts'
import { readLive } from '../../check/preflight/live-chain.ts'
import { liveFindings } from '../../check/preflight/live-findings.ts'
import { noBlockFindings } from '../../check/preflight/no-block.ts'
import { otherChainFindings, refuseOtherRun } from '../../check/preflight/other-run.ts'
import { dialled, largestOf, roundTrips } from '../../check/preflight/round-trips.ts'
import { refuseWithoutUnit } from '../../check/preflight/starters/no-unit.ts'
import { type Serving, whoServes } from '../../check/preflight/starters/who-serves.ts'
import { readSurvey, type Survey, surveyHost } from '../../check/preflight/survey.ts'
import { timingFindings } from '../../check/preflight/timing-findings.ts'
import { executionFact } from '../../evm/execution.ts'
import { defaultP2pPort, type NodeConfig } from '../../evnode/config/config.ts'
import { effectiveConfig, signerFile } from '../../evnode/config/effective.ts'
import { kmsFact } from '../../evnode/config/kms.ts'
import { settingsDigest } from '../../evnode/config/throwaway.ts'
import { executionClientOf } from '../../evnode/execution.ts'
import { cosmosProblem } from '../../evnode/genesis.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { listPermits } from '../../host/fence/permits.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { type SourceFiles, sha256 } from '../../host/source-files.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { withKeyAt } from '../../host/transfer/key-place.ts'
import {
  blocks,
  chooseCure,
  type Finding,
  type RawFinding,
  refuseBlocked,
  tried,
} from '../../step/finding.ts'
import { orNull, runOk } from '../../step/run-command.ts'
import { done, type Host, readsOnly } from '../../step/step.ts'
import { closedRpc } from '../../traffic/talkers/closed-rpc.ts'
import { talkerFindings } from '../../traffic/talkers/route.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from './facts.ts'

/** The findings, and the facts with which the migration continues when nothing blocks. */
export interface CheckedHosts {
  readonly findings: readonly Finding[]
  /** null when the live sequencer could not be read well enough; a finding says why. */
  readonly facts: MigrationFacts['check'] | null
  /** The chain is a cluster already, so there is nothing to migrate. */
  readonly isCluster: boolean
}

export const check: MigrationStep<'check'> = {
  name: 'check',
  plan: ({ nodes }) => [`look at ${nodes.length} hosts over SSH; nothing is changed`],
  ...readsOnly,
  verify: async (context) => {
    refuseBlocked(await otherChainFindings(context))
    const decision = await refuseOtherRun(context)
    const { findings, facts } = await checkOwnChain(context)
    refuseBlocked(findings)
    if (facts === null) throw new Error('check saw no chain and found nothing wrong')
    return done({ ...facts, decision })
  },
}

/**
 * Inspects every host at once, read-only. A failed look is a finding too, so that one sick host does not hide the
 * findings of the others. `context` has only the hosts that evha can log in to, with or without the source.
 */
export async function checkHosts(context: MigrationContext): Promise<CheckedHosts> {
  const findings = await otherChainFindings(context)
  return findings.length === 0 ? checkOwnChain(context) : { findings, facts: null, isCluster: false }
}

async function checkOwnChain(context: MigrationContext): Promise<CheckedHosts> {
  const serving = await whoServes(context)
  if (serving.isAll)
    return {
      ...serving,
      findings: [...(await downInOtherRun(context, serving)), ...serving.findings],
      facts: null,
    }
  const { findings, facts, besideUnits } = await heldAgainstRunbook(context, serving)
  const idle = new Set([...serving.idle].filter((name) => !besideUnits.has(name)))
  return {
    findings: [...serving.findings, ...findings.map((one) => chooseCure(one, idle))],
    facts,
    isCluster: false,
  }
}

/** A way back stays open while its sequencer does not come up. Without its permit the sequencer is down on purpose. */
async function downInOtherRun(context: MigrationContext, { findings }: Serving): Promise<Finding[]> {
  const { source } = context
  if (!findings.some(({ id }) => id === 'other-run')) return []
  const found = await orNull(context, async () => {
    if (!(await runOk(context, source, listPermits(source.spec))).includes('single')) return []
    const { clockMs } = readSurvey(await runOk(context, source, surveyHost(source.spec)))
    return noBlockFindings(context, source, await configOn(context, source), clockMs)
  })
  return found ?? []
}

interface CheckResult {
  readonly findings: readonly RawFinding[]
  readonly facts: MigrationFacts['check'] | null
  /** Hosts on which a process runs the node outside its unit; what it does there is unknown. */
  readonly besideUnits: ReadonlySet<string>
}

async function heldAgainstRunbook(given: MigrationContext, { apart }: Serving): Promise<CheckResult> {
  const findings: RawFinding[] = []
  const isSeen = given.nodes.includes(given.source)
  const live = isSeen ? await tried(findings, given.source, () => liveFiles(given, given.source)) : null
  const cosmos = live === null ? null : cosmosProblem(live.genesisText)
  if (cosmos !== null) {
    const only = blocks(
      'cosmos-chain',
      given.source.spec.name,
      cosmos.problem,
      cosmos.why,
      cosmos.cure,
      'its genesis.json has app_state',
    )
    return { findings: [only], facts: null, besideUnits: new Set() }
  }
  const config = live === null ? null : configOf(live)
  const context = live === null ? given : asItRuns(given, live, config !== null)
  const { source } = context
  const hosts = await inspectHosts(context, findings)
  const { seen } = hosts
  const here = seen.find(({ host }) => host === source) ?? null
  const [connections, links, chain, needs, talkers, da] = await Promise.all([
    connectionFindings(context, findings, config),
    roundTrips(context, context.nodes.map(dialled)),
    live === null ? null : tried(findings, source, () => liveFindings(context, live, config, here)),
    live === null || config === null ? [] : unitFindings(context, findings, seen, live.unit),
    live === null || config === null ? [] : userFindings(context, live, config),
    live === null || config === null ? [] : daFindings(context, live, config),
  ])
  const rttMaxMs = largestOf(links)
  const pace = config === null ? null : await predictPace(context, config.blockTimeMs, links)
  findings.push(
    ...(pace === null ? [] : paceFindings(context.runbook, pace)),
    ...(chain?.findings ?? []),
    ...connections,
    ...da,
    ...timingFindings(context.runbook, source.spec.name, rttMaxMs),
    ...needs,
    ...seenFindings(context, hosts, live?.unit ?? null, apart),
    ...talkers,
  )
  const isWhole = live !== null && config !== null && here !== null && chain?.facts
  return {
    findings,
    besideUnits: besideUnits(seen),
    facts: isWhole
      ? {
          ...chain.facts,
          ...factsOf(live, config, here.survey),
          ...(source.spec.signerFile === undefined ? {} : { signerFile: source.spec.signerFile }),
          user: source.spec.user ?? live.unitState.user,
          rttMaxMs,
          ...(pace === null ? {} : { pace }),
          ...executionFact(nodeCommand(live.unit)),
        }
      : null,
  }
}

/** The same hosts with what the runbook may leave to the live unit: user, passphrase file, and the place of the key. */
function asItRuns(given: MigrationContext, live: SourceFiles, isClear: boolean): MigrationContext {
  const context = isClear ? withKeyAt(given, signerFile(live)) : given
  const passphraseFile = isClear ? passphraseFileIn(nodeCommand(live.unit)) : ''
  const nodes = context.nodes.map(({ spec, remote }) => ({
    remote,
    spec: {
      ...spec,
      user: spec.user ?? live.unitState.user,
      passphraseFile: passphraseFileOf(spec, passphraseFile),
    },
  }))
  const now = (host: Host) => nodes[context.nodes.indexOf(host)] ?? host
  return { ...context, nodes, source: now(context.source), peers: context.peers.map(now) }
}

/** The source keeps its P2P port, and a peer without one in the runbook takes the same. */
export const p2pPortsOf =
  (source: Host, config: NodeConfig | null) =>
  (host: Host): number =>
    (host === source ? undefined : host.spec.p2pPort) ?? config?.p2pPort ?? defaultP2pPort

/** Whether the hosts reach each other. */
async function connectionFindings(
  context: MigrationContext,
  findings: Finding[],
  config: NodeConfig | null,
): Promise<Finding[]> {
  const { source, nodes } = context

  const found = await Promise.all([
    tried(findings, source, () => linkFindings(context, p2pPortsOf(source, config))),
    tried(findings, source, () => seedingFindings(context)),
    nodes.includes(source) ? tried(findings, source, () => answeringPeer(context)) : [],
  ])
  return found.flatMap((one) => one ?? [])
}

/** What those who talk to the sequencer will notice. */
async function userFindings(
  context: MigrationContext,
  live: SourceFiles,
  config: NodeConfig,
): Promise<Finding[]> {
  const hasClient = executionClientOf(nodeCommand(live.unit)) !== null
  const talkers = await talkerFindings(context, { host: context.source, config, hasClient })
  return [...talkers, ...closedRpc(context, config)]
}

async function liveFiles(context: MigrationContext, source: Host): Promise<SourceFiles> {
  await refuseWithoutUnit(context, source)
  return readLive(context, source)
}

/** null when the unit's command line is unclear; the unit has a finding for that. */
function configOf(files: SourceFiles): NodeConfig | null {
  try {
    return effectiveConfig(files)
  } catch (thrown) {
    rethrowUnless(thrown, 'blocked')
    return null
  }
}

export function factsOf(files: SourceFiles, config: NodeConfig, here: Survey) {
  return {
    daAddress: withoutLogin(config.daAddress),
    blockTimeMs: config.blockTimeMs,
    scrapeIntervalMs: config.scrapeIntervalMs,
    ...(config.lazyMode ? { lazyIntervalMs: config.lazyIntervalMs } : {}),
    ...kmsFact(config.kms),
    settingsSha256: settingsDigest(config),
    binarySha256: here.binarySha256,
    version: here.binaryVersion.slice(0, 200),
    genesisSha256: here.genesisSha256,
    dataBytes: here.dataBytes,
    sourceConfigSha256: sha256(files.configText),
    sourceUnitSha256: sha256(files.unitText),
    sourceUnitFile: files.unitState.fragmentPath,
    sourceDropIns: files.dropIns,
    standIn: here.binaryVersion.includes('stand-in'),
    passphraseFile: passphraseFileIn(nodeCommand(files.unit)),
  }
}
