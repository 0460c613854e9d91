import { advice, cited } from '../../base/advice.ts'
import { inspectRoutes, slowestMs } from '../../chain/da/access.ts'
import {
  type BareHost,
  inspectBare,
  p2pPortOf,
  resourceFindingsOf,
  takenFindings,
} from '../../check/preflight/bare-host.ts'
import { binaryFindings, hostFindings } from '../../check/preflight/findings.ts'
import { skewOf } from '../../check/preflight/inspect-host.ts'
import { linkFindings } from '../../check/preflight/links.ts'
import { sameHost } from '../../check/preflight/resource-findings.ts'
import { largestRoundTrip } from '../../check/preflight/round-trips.ts'
import { versionFindings } from '../../check/preflight/source-findings.ts'
import { buildOf } from '../../check/preflight/survey.ts'
import { timingFindings } from '../../check/preflight/timing-findings.ts'
import { defaultDaTimeoutMs } from '../../evnode/config/config.ts'
import type { DaRoute } from '../../evnode/config/da-route.ts'
import { kmsFact } from '../../evnode/config/kms.ts'
import { namespaceHexOf } from '../../evnode/da-namespace.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import { isUp } from '../../host/systemd/systemd.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import { blocks, chooseCure, type Finding, type RawFinding, tried } from '../../step-kit/finding.ts'
import type { Host, NodesContext, StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { inspectClients } from './inspect-clients.ts'

/** The hosts of a new chain, with all obstacles to it. */
export interface BareHosts {
  readonly findings: readonly Finding[]
  /** null when the first host could not be read. */
  readonly facts: BootstrapFacts['check'] | null
}

/** DA for a new chain: the runbook must have an address, and the chain id is as good a namespace as any. */
export const daOfNew = ({ da, chain }: Pick<LoadedRunbook, 'da' | 'chain'>) => ({
  address: da.address ?? '',
  namespace: da.namespace ?? chain,
})

/** The route of a node for which the runbook names none of its own. */
export const routeOfNew = (runbook: LoadedRunbook): DaRoute => ({
  daAddress: daOfNew(runbook).address,
  daAuthToken: undefined,
  daSigningAddresses: [],
  daTimeoutMs: defaultDaTimeoutMs,
})

/** Inspects every host at once, read-only; `context` has only the hosts that evha can log in to. */
export async function inspectBareHosts(context: NodesContext & Pick<StepContext, 'da'>): Promise<BareHosts> {
  const { nodes, source, runbook } = context
  const { newChain, chain } = runbook
  const da = daOfNew(runbook)
  const findings: RawFinding[] = []
  const beganMs = context.now()
  const inspections = await Promise.all(
    nodes.map((host) => tried(findings, host, () => inspectBare(context, host))),
  )
  const tookMs = context.now() - beganMs
  const seen = inspections.filter((one) => one !== null)
  const here = seen.find(({ host }) => host === source)
  const [links, ofDa, rttMaxMs, execution] = await Promise.all([
    tried(findings, source, () => linkFindings(context, ({ spec }) => p2pPortOf(spec))),
    inspectRoutes(
      context,
      nodes,
      () => routeOfNew(runbook),
      here?.survey.binarySha256 ? buildOf(here.survey) : null,
    ),
    largestRoundTrip(context),
    inspectClients(context, findings),
  ])
  findings.push(
    ...contained(nodes),
    ...seen.flatMap((one) => [
      ...takenFindings(one),
      ...resourceFindingsOf(one, one.host.spec.user ?? ''),
      ...hostFindings(one.host.spec, { ...one.survey, passphraseThere: true }, skewOf(one, here, tookMs)),
      ...(here === undefined ? [] : binaries(one, here, runbook)),
    ]),
    ...somePassphrases(seen),
    ...(links ?? []),
    ...ofDa.findings,
    ...timingFindings(runbook, source.spec.name, rttMaxMs),
    ...sameHost(seen),
  )
  const idle = new Set(seen.filter(({ unit }) => !isUp(unit)).map(({ host }) => host.spec.name))
  return {
    findings: findings.map((one) => chooseCure(one, idle)),
    facts:
      here === undefined || newChain === null
        ? null
        : {
            chainId: chain,
            proposerAddress: '',
            daAddress: withoutLogin(da.address),
            daNamespace: namespaceHexOf(da.namespace),
            blockTimeMs: newChain.blockTimeMs,
            standIn: here.survey.binaryVersion.includes('stand-in'),
            user: source.spec.user ?? '',
            passphraseFile: source.spec.passphraseFile ?? '',
            binarySha256: here.survey.binarySha256,
            rttMaxMs,
            daAnswerMs: slowestMs(ofDa.all),
            daPolls: ofDa.daPolls,
            ...(execution === null ? {} : { execution }),
            ...kmsFact(newChain.kms),
            makesPassphrase: seen.every(({ survey }) => !survey.passphraseThere),
          },
  }
}

function contained(nodes: readonly Host[]): RawFinding[] {
  const one = nodes.find(({ spec }) => spec.runs === 'compose')
  if (one === undefined) return []
  return [
    blocks('bootstrap-in-container', one.spec.name, {
      what: 'evha cannot start a new chain in containers yet',
      why: 'its node would need an image and a Compose file',
      cure: advice`take \`runs: compose\` out of the runbook; or start the chain on one host by ev-node's own guide, then turn it into a cluster with ${cited('migrate', { runbook: null })}`,
      evidence: 'the runbook has runs: compose',
    }),
  ]
}

function binaries({ host, survey }: BareHost, here: BareHost, runbook: LoadedRunbook): RawFinding[] {
  const { spec } = host
  if (host !== here.host) return binaryFindings(spec, survey, here.survey, runbook)
  if (survey.binarySha256 !== '') return versionFindings(spec, survey)
  return [
    blocks('binary-missing', spec.name, {
      what: `${spec.binary} is missing`,
      why: 'evha runs that binary to create the key and the genesis',
      cure: `copy the node's binary there${runbook.copy.binary ? '; evha copies it to the others' : ''}`,
      evidence: `there is no file ${spec.binary}`,
    }),
  ]
}

/** The nodes share one key and so its passphrase: either all have it, or evha makes one. */
function somePassphrases(seen: readonly BareHost[]): RawFinding[] {
  const [first] = seen.filter(({ survey }) => survey.passphraseThere)
  if (first === undefined) return []
  return seen
    .filter(({ survey }) => !survey.passphraseThere)
    .map(({ host: { spec } }) =>
      blocks('passphrase-missing', spec.name, {
        what: `the passphrase file ${spec.passphraseFile} is missing or empty, but ${first.host.spec.name} has one`,
        why: 'all nodes sign with the same key, and need its passphrase',
        cure: `copy the file from ${first.host.spec.name}, mode 0600; evha makes a passphrase only if no host has one`,
        evidence: `test -s ${spec.passphraseFile} fails`,
      }),
    )
}
