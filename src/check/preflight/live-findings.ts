import { advice, andThen, evha, ifSo } from '../../base/advice.ts'
import { defaultP2pPort, type NodeConfig } from '../../evnode/config/config.ts'
import { unitValue } from '../../evnode/unit/file.ts'
import { takenFrom } from '../../evnode/unit/of-process.ts'
import { unitProblems } from '../../evnode/unit/problems.ts'
import { nodeCommand } from '../../evnode/unit/unit.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import type { SourceFiles } from '../../host/source-files.ts'
import { blocks, tried, warns } from '../../step-kit/finding.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { onSequencer, scrapeFindings } from '../full-blocks.ts'
import { clientInUnit, executionFindings } from './clients/execution-findings.ts'
import { inspectEnvironment } from './environment-files.ts'
import type { InspectedHost } from './inspect-hosts.ts'
import { chainFindings, readChain } from './live-chain.ts'
import { commandFindings } from './need-findings.ts'
import { noBlockFindings } from './no-block.ts'
import { sourceFindings } from './source-findings.ts'
import { startedOtherwise } from './starters/starter-findings.ts'

/** What is wrong with the live sequencer, and what its chain reports. */
export async function liveFindings(
  context: StepContext,
  files: SourceFiles,
  config: NodeConfig | null,
  here: InspectedHost | null,
) {
  const { source, runbook } = context
  const { spec } = source
  const environment = await inspectEnvironment(context, files.unit)
  const limit = unitValue(files.unit, 'Service', 'RuntimeMaxSec') ?? 'infinity'
  const findings = [
    ...environment.findings,
    ...(limit === 'infinity'
      ? []
      : [
          warns('unit-time-limit', spec.name, {
            what: `its unit has RuntimeMaxSec=${limit}, which the members do not get`,
            why: 'the members start together, so this limit would stop them all at once',
            cure: advice`if the nodes need regular restarts, let a timer run: ${ifSo(evha('restart'))}`,
            evidence: `systemctl cat ${spec.unit}`,
          }),
        ]),
    ...unitProblems(files.unit, environment.names).map((one) =>
      blocks('unit-unsupported', spec.name, {
        what: config === null ? `${spec.unit}: ${one.problem}` : one.problem,
        why: one.why,
        cure: one.cure,
        evidence: `systemctl cat ${spec.unit}`,
      }),
    ),
  ]
  if (config === null) return { findings, facts: null }
  if (clientInUnit(files.unit) !== null)
    findings.push(...scrapeFindings(spec.name, config, onSequencer(spec.name, andThen(evha('restart')))))
  if (here !== null)
    findings.push(
      ...sourceFindings(spec, here.survey, files.unitState, config, holdsContainer(files.unit)),
      ...commandFindings(spec, files.unit),
      // A command that evha took from this process differs from it only by absolute paths.
      ...(files.unit.dropIns.some(({ text }) => text.startsWith(takenFrom(files.unitState.mainPid)))
        ? []
        : startedOtherwise(spec, here.starters, files.unitState, nodeCommand(files.unit))),
    )
  const down =
    here === null ? [] : await noBlockFindings(context, source, config, here.survey.clockMs, files.unitState)
  if (down.length > 0)
    return { findings: [...down, ...findings.filter(({ id }) => id !== 'sequencer-down')], facts: null }
  const chain = await tried(findings, source, () => readChain(context, files))
  if (chain === null) return { findings, facts: null }
  const key = config.signerType === 'file' && here !== null ? here.survey : null
  findings.push(
    ...chainFindings(source, runbook.chain, chain, key),
    ...(await executionFindings(
      context,
      files.unit,
      { head: chain.facts.head, p2pPort: config.p2pPort ?? defaultP2pPort },
      (host, look) => tried(findings, host, look),
    )),
  )
  return { findings, facts: chain.facts }
}
