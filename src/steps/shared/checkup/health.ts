import { EvhaError } from '../../../base/errors.ts'
import { quorumOf } from '../../../base/quorum.ts'
import { versionInWords } from '../../../evnode/version.ts'
import { type Producing, stateOf, whoProduces } from '../chain/producing.ts'
import { highestHead, isIn, type MemberStatus } from '../cluster/members.ts'
import { markCutOff } from '../cluster/raft-state.ts'
import { type Finding, type RawFinding, toldOf, warns } from '../finding.ts'
import { dialled, largestOf, roundTrips } from '../preflight/round-trips.ts'
import { orNull, unlessUnread } from '../run-command.ts'
import type { Host, StepContext } from '../step.ts'
import { routeFindings } from '../talkers/route.ts'
import { clientFindings } from './clients.ts'
import { clusterFindings, logReachMs } from './cluster-findings.ts'
import { daHealth } from './da.ts'
import { forkFindings } from './forks.ts'
import { inspectOrWhy } from './inspect.ts'
import { kmsFindings, memberFindings, proposerFindings } from './member-findings.ts'
import { membershipFindings, readMembership } from './membership.ts'
import { notListed } from './not-listed.ts'
import { goesOn, markRefusing, memberStandings, probeTwice, standsStill } from './standing.ts'

/** The state of a running cluster, and what may harm it later. */
export interface Health {
  readonly producing: Producing
  /** `degraded`: blocks come, and a member does not vote. `down`: no block comes. */
  readonly state: 'healthy' | 'degraded' | 'down'
  /** How many more members may fail before the chain stops. */
  readonly spare: number
  readonly nodes: readonly MemberHealth[]
  readonly findings: readonly Finding[]
  readonly rttMaxMs: number | null
  /** The shortest time that a member's Raft log covers; null when none could be read. */
  readonly logReachMs: number | null
  /** The versions of the members' binaries, in words. */
  readonly versions: readonly string[]
}

/** One member in a line. */
export interface MemberHealth {
  readonly node: string
  /** It answers as a member, and the leader's Raft reaches it. */
  readonly isIn: boolean
  readonly leads: boolean
  readonly height: number | null
  /** The last block that it knows to be submitted to DA, and the last one that it has seen there. */
  readonly submitted: number | null
  readonly included: number | null
}

/** Inspects the members of a running cluster and the links between them. `reached`: the hosts that evha is logged in to. */
export async function healthOf(whole: StepContext, reached: readonly Host[]): Promise<Health> {
  const startedMs = whole.now()
  const [probed, inspected, links, producing] = await Promise.all([
    Promise.all(whole.nodes.map((host) => probeTwice(whole, host, reached.includes(host)))),
    Promise.all(reached.map(async (host) => ({ host, look: await inspectOrWhy(whole, host) }))),
    // A host that is lost during the check must not cost the report.
    unlessUnread(() => roundTrips(whole, reached.map(dialled))),
    whoProduces(whole, reached),
  ])
  const tookMs = whole.now() - startedMs
  const readable = inspected.flatMap(({ look }) => (look instanceof EvhaError ? [] : [look]))
  const others = notListed(
    probed,
    (name) => readable.find(({ host }) => host.spec.name === name)?.config.raft,
  )
  // Only members can be out, or fall behind.
  const isMember = ({ host }: { readonly host: Host }) => !others.names.has(host.spec.name)
  const nodes = whole.nodes.filter((host) => isMember({ host }))
  const context = { ...whole, nodes, quorum: quorumOf(nodes.length) }
  const members = readable.filter(isMember)
  const withRaft = members.filter(({ damage }) => damage !== 'raft')
  const blockTimeMs = members[0]?.config.blockTimeMs ?? 1_000
  const [produces, seen, named, da, proposer] = await Promise.all([
    goesOn(context, probed.filter(isIn), members[0]),
    Promise.all(probed.filter(isMember).map((one) => markRefusing(context, one))).then((all) =>
      markCutOff(context, all),
    ),
    readMembership(context, probed.filter(isMember)),
    daHealth(context, withRaft, probed),
    proposerOf(context, probed),
  ])
  const voting = seen.filter(isIn)
  const pace = { head: highestHead(voting), blockTimeMs, nowMs: context.now() }
  const here = { ...context, nodes: nodes.filter((host) => reached.includes(host)) }
  const [standings, forks, clients, route] = await Promise.all([
    memberStandings(
      context,
      seen,
      blockTimeMs,
      members.flatMap(({ damage, host }) => (damage === 'raft' ? [host.spec.name] : [])),
    ),
    forkFindings(context, seen),
    clientFindings(here, members, seen, producing.node),
    routeFindings(
      here,
      members.map(({ host, config, execution }) => ({ host, config, hasClient: execution !== undefined })),
    ),
  ])
  const leader = members.find(({ host }) => host.spec.name === producing.node)
  const findings: readonly RawFinding[] = [
    ...(produces ? [] : [standsStill(context, producing, seen)]),
    ...standings,
    ...others.findings,
    ...membershipFindings(whole.runbook, named),
    ...forks,
    ...clients,
    ...da.findings,
    ...inspected.filter(isMember).flatMap(({ host, look }) =>
      // A member that does not answer has a finding already.
      look instanceof EvhaError && look.kind !== 'unreachable' ? [unread(host.spec.name, look)] : [],
    ),
    ...clusterFindings(withRaft, links, tookMs, context.runbook.raft.timing === 'auto'),
    ...members.flatMap((member) => [
      ...proposerFindings(member, proposer),
      ...kmsFindings(member, leader),
      ...memberFindings(member, pace),
    ]),
    ...route,
  ]
  return {
    producing,
    ...stateOf(context, produces, voting.length),
    nodes: probed.map(({ host, height }) => {
      const { submitted = null, included = null } =
        da.progress.find((one) => one.host.spec.name === host.spec.name) ?? {}
      return {
        node: host.spec.name,
        isIn: voting.some((one) => one.host === host),
        leads: host.spec.name === producing.node,
        height,
        submitted,
        included,
      }
    }),
    versions: [...new Set(members.map(({ binary }) => versionInWords(binary.version)))],
    // Every node here votes or should vote, so no idle cure is shown.
    findings: findings.map((one) => toldOf(one, new Set())),
    rttMaxMs: links?.length === 0 ? null : largestOf(links),
    logReachMs: withRaft.length === 0 ? null : Math.min(...withRaft.map(logReachMs)),
  }
}

/** The address that signs the next block, by the member with the newest one; '' when it does not tell. */
async function proposerOf(context: StepContext, seen: readonly MemberStatus[]): Promise<string> {
  const members = seen.filter(isIn)
  const newest = members.find(({ height }) => height === highestHead(members))
  const state = newest === undefined ? null : await orNull(context, () => context.rpc(newest.host).state())
  return state?.kind === 'ok' ? state.value.nextProposerAddress : ''
}

const unread = (name: string, { message, hint }: EvhaError): Finding =>
  warns(
    name,
    `its settings cannot be read: ${message.replace(`${name}: `, '')}`,
    'evha cannot check what it cannot read',
    `${hint}; if a file is lost: evha repair RUNBOOK ${name}`,
    'evha asked for its unit and its evnode.yaml',
  )
