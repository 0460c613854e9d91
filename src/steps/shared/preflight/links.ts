import { blocked, EvhaError } from '../../../base/errors.ts'
import { isLoopback } from '../../../evnode/config/listeners.ts'
import type { Remote } from '../../../remote/remote.ts'
import { hostPort } from '../../../runbook/address.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { blocks, type Finding, warns } from '../finding.ts'
import { type Unmeasured, unmeasuredFindings } from '../host/measured.ts'
import { stretched } from '../run-command.ts'
import type { CommonContext, Host, NodesContext, StepContext } from '../step.ts'

/** A dropped packet gets no answer; a reachable host answers or refuses at once. */
export const linkTimeoutMs = 4_000

/**
 * Tries every directed link between hosts, for Raft and P2P, with a connection that the host's own sshd opens. A
 * refusing port proves the link, because nothing listens there yet. A firewall that drops packets gives no answer.
 */
export async function linkFindings(
  context: NodesContext,
  p2pPortOf: (host: Host) => number,
): Promise<Finding[]> {
  const { nodes } = context
  const late = context.sleep(stretched(context, linkTimeoutMs))
  const tried = nodes.flatMap((from) =>
    nodes
      .filter((to) => to !== from)
      .flatMap((to) =>
        [['Raft', to.spec.raftPort] as const, ['P2P', p2pPortOf(to)] as const].map(async ([what, port]) => {
          const why = await whyNoLink(from, { host: to.spec.address, port }, late)
          if (why === null) return []
          return isUnmeasured(why)
            ? unmeasuredFindings(from.spec.name, [why])
            : finding(from, to, what, port, why)
        }),
      ),
  )
  return (await Promise.all(tried)).flat()
}

/** A member that cannot connect to the Raft port of another. */
export interface ClosedLink {
  readonly from: string
  readonly to: string
  readonly why: string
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
    return [{ from: from.spec.name, to: to.spec.name, why }]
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
  const finding = (
    host: string,
    what: (from: NodeSpec[], to: NodeSpec[]) => string,
    closed: readonly ClosedLink[],
  ) => {
    const [from, to] = [specsOf(closed.map((one) => one.from)), specsOf(closed.map((one) => one.to))]
    return blocks(
      'raft-port-closed',
      host,
      what(from, to),
      'it follows the chain by P2P, but after the next election its vote does not count',
      `open TCP ${list(to, 'raftPort')} from ${list(from, 'address')} to ${list(to, 'address')} in the firewalls between them`,
      `connections from ${list(from, 'name')} to ${to.map(({ address, raftPort }) => hostPort(address, raftPort)).join(', ')}: ${[...new Set(closed.map(({ why }) => why))].join(', ')}`,
    )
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
        if (why === null) return []
        if (isUnmeasured(why))
          return unmeasuredFindings(source.spec.name, [why]).map(
            (one): Finding => ({ ...one, level: 'warns' }),
          )
        return warns(
          'sshd-unreachable',
          source.spec.name,
          `it cannot reach the sshd of ${to.spec.name} on ${hostPort(address, port)} (${why})`,
          'the data for it passes through this workstation, at its bandwidth, instead of from host to host',
          `open TCP ${port} from ${source.spec.address} to ${address}; or write \`copy.via: relay\` into the runbook`,
          `a connection from there to ${hostPort(address, port)}: ${why}`,
        )
      }),
  )
  return found.flat()
}

function finding(from: Host, to: Host, what: string, port: number, why: string): Finding {
  const { address } = to.spec
  return blocks(
    'link-closed',
    from.spec.name,
    `it cannot reach ${to.spec.name} on ${hostPort(address, port)} (${why})`,
    `members talk ${what} to each other in both directions`,
    `open TCP ${port} from ${from.spec.address} to ${address} in the firewalls between them`,
    `a connection from there to ${hostPort(address, port)}: ${why}`,
  )
}

/** null when the link works, else the reason in a few words; or an error that says nothing about the link. */
type NoLink = string | Unmeasured | null

const isUnmeasured = (why: NoLink): why is Unmeasured => why !== null && typeof why !== 'string'

/** `late` ends the wait. `refusal` is the result for a port that refuses. */
async function whyNoLink(
  from: Pick<Host, 'remote'>,
  to: { readonly host: string; readonly port: number },
  late: Promise<unknown>,
  refusal: string | null = null,
): Promise<NoLink> {
  const opened = from.remote.tunnel(to).then(
    (stream) => {
      stream.destroy()
      return null
    },
    (thrown: unknown) => {
      if (!(thrown instanceof EvhaError)) throw thrown
      if (thrown.kind !== 'failed') throw thrown
      const { message } = thrown
      const barred = refusedIn(message, to.host)
      if (barred !== null) return barred
      if (isLoopback(to.host) || /refused/i.test(message)) return refusal
      return { what: `the link to ${hostPort(to.host, to.port)}`, why: message }
    },
  )
  return Promise.race([opened, late.then(() => 'no answer')])
}

/** Whether that port answers a host, open or closed. `late` ends the wait. */
export const answers = async (
  from: Remote,
  to: { readonly host: string; readonly port: number },
  late: Promise<unknown>,
) => (await whyNoLink({ remote: from }, to, late)) === null

/** Whether something listens there, seen from a host. Throws EvhaError `blocked` when the try says nothing about it. */
export async function isOpen(
  context: CommonContext,
  from: Host,
  to: { readonly host: string; readonly port: number },
): Promise<boolean> {
  const late = context.sleep(stretched(context, linkTimeoutMs))
  return worksBy(await whyNoLink(from, to, late, 'refused'))
}

/** The same for a link, at whose end nothing may listen yet. */
export const isLinked = async (
  from: Host,
  to: { readonly host: string; readonly port: number },
  late: Promise<unknown>,
): Promise<boolean> => worksBy(await whyNoLink(from, to, late))

function worksBy(why: NoLink): boolean {
  if (!isUnmeasured(why)) return why === null
  throw blocked(
    `evha could not measure ${why.what}: ${why.why}`,
    'fix what the message names; then type the command again',
  )
}

/**
 * sshd's own words for why it could not connect. A plain refusal came from the other host. When its own kernel refuses
 * at once, by a route or a firewall, sshd only says "open failed"; on loopback that is a closed port.
 */
function refusedIn(message: string, host: string): string | null {
  const known =
    /timed out|no route to host|unreachable|no answer|service not known|no address associated/i.exec(message)
  if (known !== null) return known[0].toLowerCase()
  return !isLoopback(host) && /open failed|not permitted|permission denied/i.test(message)
    ? 'refused by its own routes or firewall'
    : null
}
