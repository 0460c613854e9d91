import { EvhaError } from '../../../base/errors.ts'
import { quorumOf } from '../../../base/quorum.ts'
import { type Producing, whoProduces } from '../chain/producing.ts'
import { highestHead, isIn, probeMembers } from '../cluster/members.ts'
import { type Finding, type RawFinding, toldOf, warns } from '../finding.ts'
import { dialled, largestOf, roundTrips } from '../preflight/round-trips.ts'
import type { StepContext } from '../step.ts'
import { routeFindings } from '../talkers/route.ts'
import { clientFindings } from './clients.ts'
import { clusterFindings, logReachMs } from './cluster-findings.ts'
import { forkFindings } from './forks.ts'
import { inspectOrWhy, type MemberInspection } from './inspect.ts'
import { memberFindings } from './member-findings.ts'
import { notListed } from './not-listed.ts'
import { goesOn, memberStandings, standsStill } from './standing.ts'

/** The state of a running cluster, and what may harm it later. */
export interface Health {
  readonly producing: Producing
  readonly nodes: readonly MemberHealth[]
  readonly findings: readonly Finding[]
  readonly rttMaxMs: number | null
  /** The shortest time that a member's Raft log covers; null when none could be read. */
  readonly logReachMs: number | null
}

/** One member in a line. */
export interface MemberHealth {
  readonly node: string
  /** Its unit runs and it answers as a member of the cluster. */
  readonly isIn: boolean
  readonly leads: boolean
  readonly height: number | null
}

/** Inspects every member of a running cluster and between them. Reads only. */
export async function healthOf(whole: StepContext): Promise<Health> {
  const startedMs = whole.now()
  const [all, allInspections, links, producing] = await Promise.all([
    probeMembers(whole, whole.nodes),
    Promise.all(whole.nodes.map((host) => inspectOrWhy(whole, host))),
    roundTrips(whole, whole.nodes.map(dialled)),
    whoProduces(whole),
  ])
  const others = notListed(all, (name) => {
    const look = allInspections[whole.nodes.findIndex(({ spec }) => spec.name === name)]
    return look instanceof EvhaError ? undefined : look?.config.raft
  })
  // Only members can be out, or fall behind.
  const isMember = (_: unknown, i: number) => !others.names.has(whole.nodes[i]?.spec.name ?? '')
  const nodes = whole.nodes.filter(isMember)
  const [seen, inspections] = [all.filter(isMember), allInspections.filter(isMember)]
  const context = { ...whole, nodes, quorum: quorumOf(nodes.length) }
  const members = inspections.filter((look): look is MemberInspection => !(look instanceof EvhaError))
  const blockTimeMs = members[0]?.config.blockTimeMs ?? 1_000
  const head = highestHead(seen)
  const pace = { head, blockTimeMs, nowMs: context.now() }
  const findings: readonly RawFinding[] = [
    ...((await goesOn(context, head, members[0])) ? [] : [standsStill(context, producing, seen)]),
    ...memberStandings(context, seen, blockTimeMs),
    ...others.findings,
    ...(await forkFindings(context, seen)),
    ...(await clientFindings(context, members, seen, producing.node)),
    ...inspections.flatMap((look, i) =>
      // A member that does not answer has a finding already.
      look instanceof EvhaError && look.kind !== 'unreachable'
        ? [unread(nodes[i]?.spec.name ?? '', look)]
        : [],
    ),
    ...clusterFindings(members, links, context.now() - startedMs),
    ...members.flatMap((member) => memberFindings(member, pace)),
    ...(await routeFindings(
      context,
      members.map(({ host, config, execution }) => ({ host, config, hasClient: execution !== undefined })),
    )),
  ]
  return {
    producing,
    nodes: all.map((one) => ({
      node: one.host.spec.name,
      isIn: isIn(one),
      leads: one.host.spec.name === producing.node,
      height: one.height,
    })),
    // Every node here votes or should vote, so no idle cure is shown.
    findings: findings.map((one) => toldOf(one, new Set())),
    rttMaxMs: largestOf(links),
    logReachMs: members.length === 0 ? null : Math.min(...members.map(logReachMs)),
  }
}

const unread = (name: string, { message, hint }: EvhaError): Finding =>
  warns(
    name,
    `its settings cannot be read: ${message.replace(`${name}: `, '')}`,
    'evha cannot check what it cannot read',
    hint,
    'evha asked for its unit and its evnode.yaml',
  )
