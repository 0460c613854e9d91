import { addressFindings } from '../../host/addresses.ts'
import { runsFirewalld, withRule } from '../../host/firewall/firewall.ts'
import { isUnmeasured, linkTimeoutMs, whyNoLink, worksBy } from '../../host/links.ts'
import { type Unmeasured, unmeasuredFindings } from '../../host/measured.ts'
import { hostPort } from '../../runbook/address.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, tried, warns } from '../../step-kit/finding.ts'
import { stretched } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext, StepContext } from '../../step-kit/step.ts'

/**
 * Tries every directed link between hosts, for Raft and P2P, with a connection that the host's own sshd opens. A
 * refusing port proves the link, because nothing listens there yet. A firewall that drops packets gives no answer.
 * A host that lacks its address has that finding instead, because no open port would help.
 */
export async function linkFindings(
  context: NodesContext,
  p2pPortOf: (host: Host) => number,
): Promise<Finding[]> {
  const unread: Finding[] = []
  const each = context.nodes.map((host) => tried(unread, host, () => addressFindings(context, host)))
  const addresses = (await Promise.all(each)).flatMap((one) => one ?? [])
  const nodes = context.nodes.filter(({ spec }) => !addresses.some(({ host }) => host === spec.name))
  return [
    ...unread,
    ...addresses,
    ...(await portsAmong(context, nodes, (to) => [to.spec.raftPort, p2pPortOf(to)])),
  ]
}

/** The same for the P2P ports of a cluster, whose Raft ports have a rule of their own. The chain goes on without P2P. */
export const p2pLinkFindings = async (
  context: CommonContext,
  members: readonly Host[],
  p2pPortOf: (host: Host) => number,
): Promise<Finding[]> =>
  (await portsAmong(context, members, (to) => [p2pPortOf(to)])).map((one) => ({
    ...one,
    level: 'warns',
    ...(one.id === 'link-closed' && {
      why: 'a member that lacks older blocks gets them by P2P, and so do full nodes',
    }),
  }))

async function portsAmong(
  context: CommonContext,
  nodes: readonly Host[],
  portsOf: (host: Host) => readonly number[],
): Promise<Finding[]> {
  const late = context.sleep(stretched(context, linkTimeoutMs))
  const links = nodes.flatMap((from) =>
    nodes
      .filter((to) => to !== from)
      .map(async (to): Promise<ClosedPorts> => {
        const ports = portsOf(to)
        const all = await Promise.all(
          ports.map((port) => whyNoLink(from, { host: to.spec.address, port }, late)),
        )
        return {
          from: from.spec,
          to: to.spec,
          ports: ports.filter((_, k) => typeof all[k] === 'string'),
          why: [...new Set(all.filter((why) => typeof why === 'string'))].join(', '),
          unmeasured: all.filter(isUnmeasured),
          isFirewalld: all.some((why) => typeof why === 'string') && (await runsFirewalld(context, to)),
        }
      }),
  )
  const closed = await Promise.all(links)
  return closed.flatMap((one) => [
    ...one.unmeasured.flatMap((why) => unmeasuredFindings(one.from.name, [why])),
    ...(one.ports.length === 0 ? [] : [closedPortsFinding(one, closed)]),
  ])
}

/** The ports of one host that another cannot reach. */
interface ClosedPorts {
  readonly from: NodeSpec
  readonly to: NodeSpec
  readonly ports: readonly number[]
  readonly why: string
  readonly unmeasured: readonly Unmeasured[]
  readonly isFirewalld: boolean
}

/** Hosts that miss the same ports get the same words, so `check` prints one blocker for each firewall. */
function closedPortsFinding(
  { from, to, ports, why, isFirewalld }: ClosedPorts,
  all: readonly ClosedPorts[],
): Finding {
  const barred = all
    .filter((one) => one.to === to && String(one.ports) === String(ports))
    .map((one) => one.from)
  const at = ports.map((port) => hostPort(to.address, port)).join(' and ')
  return blocks('link-closed', from.name, {
    what: `it cannot reach ${to.name} on ${at} (${why})`,
    why: 'members talk Raft and P2P to each other in both directions',
    cure: `open TCP ${ports.join(' and ')} from ${barred.map(({ address }) => address).join(', ')} to ${to.address} in the firewalls between them${withRule(to, ports, barred, isFirewalld)}`,
    evidence: `a connection from there to ${at}: ${why}`,
  })
}

/** A member that cannot connect to the Raft port of another. */
export interface ClosedLink {
  readonly from: string
  readonly to: string
  readonly why: string
  /** Present when firewalld runs on the host `to`. */
  readonly isFirewalld?: true
}

/**
 * Tries the Raft port of each member from each other one. A refusal counts only while the member's own host can connect,
 * because a node that is down refuses too. Throws EvhaError when a link cannot be measured.
 */
export async function closedRaftLinks(
  context: CommonContext,
  members: readonly Host[],
): Promise<ClosedLink[]> {
  const attempt = async (from: Host, { spec }: Host) => {
    const late = context.sleep(stretched(context, linkTimeoutMs))
    const why = await whyNoLink(from, { host: spec.address, port: spec.raftPort }, late, 'refused')
    return worksBy(why) ? null : String(why)
  }
  const pairs = members.flatMap((to) => members.filter((from) => from !== to).map((from) => ({ from, to })))
  const found = pairs.map(async ({ from, to }) => {
    if ((await attempt(from, to)) === null) return []
    const [listened, why] = [await attempt(to, to), await attempt(from, to)]
    if (why === null || (why === 'refused' && (listened ?? (await attempt(to, to))) !== null)) return []
    const isFirewalld = await runsFirewalld(context, to)
    return [{ from: from.spec.name, to: to.spec.name, why, ...(isFirewalld && { isFirewalld }) }]
  })
  return (await Promise.all(found)).flat()
}

/** One finding for a member that reaches no other, and one for each member that others do not reach. */
export function closedLinkFindings(links: readonly ClosedLink[], members: readonly NodeSpec[]): Finding[] {
  const known = links.filter(({ from, to }) =>
    [from, to].every((one) => members.some(({ name }) => name === one)),
  )
  const specsOf = (names: readonly string[]) => members.filter(({ name }) => names.includes(name))
  const list = (specs: readonly NodeSpec[], key: 'name' | 'address' | 'raftPort') =>
    [...new Set(specs.map((spec) => spec[key]))].join(', ')
  const hasFirewalld = ({ name }: NodeSpec) => known.some(({ to, isFirewalld }) => to === name && isFirewalld)
  const finding = (
    host: string,
    what: (from: NodeSpec[], to: NodeSpec[]) => string,
    closed: readonly ClosedLink[],
  ) => {
    const [from, to] = [specsOf(closed.map((one) => one.from)), specsOf(closed.map((one) => one.to))]
    return blocks('raft-port-closed', host, {
      what: what(from, to),
      why: 'the member still follows the chain by P2P, but after the next election its vote does not count',
      cure: `open TCP ${list(to, 'raftPort')} from ${list(from, 'address')} to ${list(to, 'address')} in the firewalls between them${to.map((one) => withRule(one, [one.raftPort], from, hasFirewalld(one))).join('')}`,
      evidence: `connections from ${list(from, 'name')} to ${to.map(({ address, raftPort }) => hostPort(address, raftPort)).join(', ')}: ${[...new Set(closed.map(({ why }) => why))].join(', ')}`,
    })
  }
  const outOf = (name: string) => known.filter(({ from }) => from === name)
  const walledIn = members.filter(
    ({ name }) => outOf(name).length > 1 && outOf(name).length === members.length - 1,
  )
  const rest = known.filter(({ from }) => !walledIn.some(({ name }) => name === from))
  return [
    ...walledIn.map(({ name }) =>
      finding(name, (_, to) => `it cannot reach the Raft port of ${list(to, 'name')}`, outOf(name)),
    ),
    ...specsOf(rest.map(({ to }) => to)).map(({ name }) =>
      finding(
        name,
        (from) => `${list(from, 'name')} cannot reach its Raft port`,
        rest.filter(({ to }) => to === name),
      ),
    ),
  ]
}

/** For a command that takes a member down or brings it back. */
export const raftLinkFindings = async (
  context: CommonContext,
  members: readonly Host[],
): Promise<Finding[]> =>
  closedLinkFindings(
    await closedRaftLinks(context, members),
    members.map(({ spec }) => spec),
  )

/**
 * Peers whose sshd the source cannot reach; their data will go through the workstation. The port is the one that evha
 * dials. Only the host knows a port that is forwarded on the way; that one is tried when it is needed.
 */
export async function seedingFindings(context: StepContext): Promise<Finding[]> {
  const { source, nodes, runbook } = context
  if (runbook.copy.via === 'relay' || !nodes.includes(source)) return []
  const late = context.sleep(stretched(context, linkTimeoutMs))
  const found = await Promise.all(
    nodes
      .filter((to) => to !== source)
      .map(async (to) => {
        const { port } = await to.remote.sshd()
        const { address } = to.spec
        const why = await whyNoLink(source, { host: address, port }, late, 'refused')
        if (why === null || (await addressFindings(context, to)).length > 0) return []
        if (isUnmeasured(why))
          return unmeasuredFindings(source.spec.name, [why]).map(
            (one): Finding => ({ ...one, level: 'warns' }),
          )
        return warns('sshd-unreachable', source.spec.name, {
          what: `it cannot reach the sshd of ${to.spec.name} on ${hostPort(address, port)} (${why})`,
          why: 'the data for it passes through this workstation, at its bandwidth, instead of from host to host',
          cure: `open TCP ${port} from ${source.spec.address} to ${address}; or write \`copy.via: relay\` into the runbook`,
          evidence: `a connection from there to ${hostPort(address, port)}: ${why}`,
        })
      }),
  )
  return found.flat()
}
