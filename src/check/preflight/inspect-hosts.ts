import type { Unit } from '../../evnode/unit/unit.ts'
import { isUp } from '../../host/systemd/systemd.ts'
import { type Finding, type RawFinding, tried } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { memberFindings } from './as-member/surroundings.ts'
import { clientInUnit } from './clients/execution-findings.ts'
import { inspectDocker } from './docker-findings.ts'
import { hostFindings, peerFindings, sharedNodeKeys } from './findings.ts'
import { inspectHost, type SeenHost, skewOf } from './inspect-host.ts'
import { inspectNeeds } from './need-findings.ts'
import { resourceFindings, sameHost } from './resource-findings.ts'
import { nodeProcesses, starterFindings } from './starters/starter-findings.ts'
import { findStarters, readStarters, type Starters } from './starters/starters.ts'

/** A host with everything on it that could start a node. */
export interface InspectedHost extends SeenHost {
  readonly starters: Starters
}

/** The hosts that could be read, and how long that took. */
export interface SeenHosts {
  readonly seen: readonly InspectedHost[]
  readonly tookMs: number
}

/** Inspects all hosts at once; a host that cannot be read becomes a finding. */
export async function inspectHosts(context: StepContext, findings: Finding[]): Promise<SeenHosts> {
  const beganMs = context.now()
  const inspections = await Promise.all(
    context.nodes.map((host) =>
      tried(findings, host, async (): Promise<InspectedHost> => {
        const [seen, starters] = await Promise.all([
          inspectHost(context, host, host.spec.user ?? ''),
          runOk(context, host, findStarters(host.spec, context.runbook.chain)),
        ])
        return { ...seen, starters: readStarters(starters) }
      }),
    ),
  )
  return { seen: inspections.filter((one) => one !== null), tookMs: context.now() - beganMs }
}

/** Hosts on which a process runs the node outside its unit; what it does there is unknown. */
export const besideUnits = (seen: readonly InspectedHost[]): ReadonlySet<string> =>
  new Set(
    seen
      .filter(({ host, unit, starters }) => !isUp(unit) && nodeProcesses(host.spec, starters).length > 0)
      .map(({ host }) => host.spec.name),
  )

/**
 * What is wrong on each host, alone and beside the others. `live`: the sequencer's unit. `apart`: hosts whose only
 * finding is another one.
 */
export function seenFindings(
  { source, runbook }: StepContext,
  { seen, tookMs }: SeenHosts,
  live: Unit | null,
  apart: ReadonlySet<string>,
): RawFinding[] {
  const here = seen.find(({ host }) => host === source)
  const homes = runbook.nodes.map(({ home }) => home)
  const isEvm = live !== null && clientInUnit(live) !== null
  return [
    ...sameHost(seen),
    ...seen
      .filter(({ host }) => !apart.has(host.spec.name))
      .flatMap((one) => {
        const { survey, unit, resources, starters } = one
        const { spec } = one.host
        const passphraseThere = survey.passphraseThere || (one !== here && runbook.copy.passphrase === true)
        return [
          ...resourceFindings(spec, resources, spec.user ?? '', one === here),
          ...starterFindings(spec, starters, unit, homes),
          ...hostFindings(spec, { ...survey, passphraseThere }, skewOf(one, here, tookMs)),
          ...(one === here || here === undefined
            ? []
            : peerFindings(spec, survey, unit, here.survey, runbook, isEvm)),
        ]
      }),
    ...sharedNodeKeys(
      // The source comes first, so that a peer with the same key gets the new one.
      Object.fromEntries(
        seen
          .toSorted((one, other) => Number(other === here) - Number(one === here))
          .map(({ host, survey }) => [host.spec.name, survey.nodeKeyPublic]),
      ),
    ),
  ]
}

/** What the sequencer's unit needs and a host lacks. */
export async function unitFindings(
  context: StepContext,
  findings: Finding[],
  seen: readonly InspectedHost[],
  live: Unit,
): Promise<Finding[]> {
  const found = await Promise.all(
    seen.flatMap(({ host }) => [
      tried(findings, host, () => inspectNeeds(context, host, live, host.spec.user ?? '')),
      tried(findings, host, () => memberFindings(context, host, live)),
      tried(findings, host, () => inspectDocker(context, host, live)),
    ]),
  )
  return found.flatMap((one) => one ?? [])
}
