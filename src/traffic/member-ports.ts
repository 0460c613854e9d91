// Raft has no authentication, and a forwarder offers a loopback port to the network. So each guard admits only members to the
// one, and members and proxies to the other.

import { isIP } from 'node:net'
import { type Command, changes, reads, script } from '../base/command.ts'
import { rethrowIfStopped } from '../base/errors.ts'
import { isLoopback } from '../evnode/config/listeners.ts'
import { guardFiles } from '../host/guard/member-guard.ts'
import { type Finding, warns } from '../step-kit/finding.ts'
import { orNull, runOk, stuck } from '../step-kit/run-command.ts'
import type { Host, NodesContext } from '../step-kit/step.ts'
import { sceneOf } from './inspect-route.ts'
import { proxiesOf } from './proxies.ts'
import { forwardedPorts } from './route-units.ts'

/** The addresses that may connect, by port. */
type Admitted = ReadonlyMap<number, readonly string[]>

/** A guard reads its list once a second. */
const appliedMs = 2_000

const listPath = ({ spec }: Host) => `${guardFiles(spec).kept}/admitted`
const exposed = ({ nodes }: NodesContext) => nodes.filter(({ spec }) => !isLoopback(spec.address))

async function admittedOn(context: NodesContext, host: Host): Promise<Admitted> {
  const read = script('if [ -e "$1" ]; then cat "$1"; fi', listPath(host))
  const lines = (await runOk(context, host, reads('read who may reach its ports', read))).split('\n')
  const rows = lines.map((line) => line.trim().split(/\s+/)).filter(([port]) => Number(port) > 0)
  return new Map(rows.map(([port, ...addresses]) => [Number(port), addresses]))
}

const admit = (host: Host, admitted: Admitted): Command =>
  changes(
    'let only members and proxies reach its ports',
    script(
      '. atomic-write.sh\nmkdir -p "$1"\nwrite_atomic "$2" "$3"',
      guardFiles(host.spec).kept,
      listPath(host),
      [...admitted].map((row) => row.flat().join(' ')).join('\n'),
    ),
  )

/** A host may connect from another address than the one in the runbook, so its routes are asked. */
export async function sourcesOf(
  context: NodesContext,
  from: Host,
  targets: readonly Host[],
): Promise<string[]> {
  const ask = script(
    'for to in "$@"; do ip -o route get "$to"; done',
    ...targets.map(({ spec }) => spec.address),
  )
  const printed = await runOk(
    context,
    from,
    reads('find the addresses from which it reaches the members', ask),
  )
  const sources = [...printed.matchAll(/ src (\S+)/g)].map(([, address = '']) => address).filter(isIP)
  if (sources.length !== targets.length)
    throw stuck(`${from.spec.name}: \`ip route get\` names no source address`)
  return sources
}

async function wantedLists(context: NodesContext): Promise<(readonly [Host, Admitted])[]> {
  const targets = exposed(context)
  if (targets.length === 0) return []
  const { route } = context.runbook.traffic
  const scene = route === null ? null : await sceneOf(context, route)
  const senders = [...new Set([...context.nodes, ...proxiesOf(context)])]
  const sources = await Promise.all(senders.map((from) => sourcesOf(context, from, targets)))
  return targets.map((host, k) => {
    const all = sources.map((each) => each[k] ?? '')
    const ports = scene === null ? [] : forwardedPorts(scene, host.spec)
    const members = all.slice(0, context.nodes.length)
    return [host, new Map([[host.spec.raftPort, members], ...ports.map((port) => [port, all] as const)])]
  })
}

/**
 * Compares the list with the present connections. A proxy may be behind NAT unless a connection arrives from its own address;
 * then everybody who is connected to a forwarder stays admitted.
 */
async function besideConnections(context: NodesContext, host: Host, wanted: Admitted) {
  const [raftPort, forwarder] = wanted.keys()
  const outside = proxiesOf(context).filter((proxy) => !context.nodes.includes(proxy))
  // A new host has no forwarder yet, and a new proxy is not admitted yet.
  const tunnels = await Promise.all(
    outside.map(({ remote }) =>
      forwarder === undefined
        ? null
        : orNull(context, () => remote.tunnel({ host: host.spec.address, port: forwarder })),
    ),
  )
  for (const tunnel of tunnels) tunnel?.on('error', () => undefined)
  const filter = [...wanted.keys()].map((port) => `sport = :${port}`).join(' or ')
  const list = reads('list the connections to its ports', ['ss', '-Htn', 'state', 'connected', filter])
  const printed = await runOk(context, host, list).finally(() => {
    for (const tunnel of tunnels) tunnel?.destroy()
  })
  const connected = [...printed.matchAll(/:(\d+) +\[?([0-9a-f.:]+)\]?:\d+/g)].map(([, port, from = '']) => ({
    port: Number(port),
    from,
  }))
  const ofProxies = wanted.get(forwarder ?? 0)?.slice(context.nodes.length) ?? []
  const mayHaveNat = ofProxies.some((own) => !connected.some(({ from }) => from === own))
  const more = connected.flatMap(({ port, from }) => (mayHaveNat && port !== raftPort ? from : []))
  const admitted: Admitted = new Map(
    [...wanted].map(([port, addresses]) => [
      port,
      [...new Set([...addresses, ...(port === raftPort ? [] : more)])],
    ]),
  )
  const strangers = connected.filter(({ port, from }) => !admitted.get(port)?.includes(from))
  return {
    admitted,
    shutOut: [...new Set(strangers.map(({ port, from }) => `${from} on port ${port}`))].join(', '),
  }
}

/** Every node of the context must answer, because a list without it might shut it out. */
export async function portFindings(context: NodesContext): Promise<Finding[]> {
  const found = (await wantedLists(context)).map(async ([host, wanted]) => {
    const has = await admittedOn(context, host)
    const wrong = [...wanted].filter(([port, all]) => all.some((one) => !has.get(port)?.includes(one)))
    if (wrong.length === 0) return []
    const ports = `TCP ${wrong.map(([port]) => port).join(', ')}`
    const { admitted, shutOut } = await besideConnections(context, host, wanted)
    const what = wrong.some(([port]) => !has.has(port))
      ? `evha does not limit ${ports} to members and proxies`
      : `a member or a proxy is not admitted to ${ports}`
    const finding = warns('member-ports', host.spec.name, {
      what: `${what}; the fix shuts out ${shutOut || 'nobody who is connected now'}`,
      why: 'Raft has no authentication: anybody who reaches its port can stop the chain',
      cure: 'evha check RUNBOOK --fix',
      evidence: `${listPath(host)} is missing or differs`,
    })
    return { ...finding, fix: { commands: [admit(host, admitted).argv], undo: `rm ${listPath(host)}` } }
  })
  return (await Promise.all(found)).flat()
}

export async function limitPorts(context: NodesContext): Promise<void> {
  const written = (await wantedLists(context)).map(async ([host, wanted]) => {
    const { admitted, shutOut } = context.dryRun
      ? { admitted: wanted, shutOut: '' }
      : await besideConnections(context, host, wanted)
    await runOk(context, host, admit(host, admitted))
    if (shutOut !== '')
      context.tell(`${host.spec.name} shuts out ${shutOut}: that is neither a member nor a proxy`)
  })
  await Promise.all(written)
}

/** After a change of the hosts. A cluster without such lists gets them only from `check --fix`, which asks first. */
export async function keepPortsLimited(context: NodesContext): Promise<void> {
  const lists = await Promise.all(exposed(context).map((host) => admittedOn(context, host)))
  if (lists.every(({ size }) => size === 0)) return
  await limitPorts(context)
  await context.sleep(appliedMs)
}

/** For a run that continues without a lost host. */
export async function orLeftToCheck(context: NodesContext, limit: typeof limitPorts): Promise<void> {
  try {
    await limit(context)
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    context.tell(
      `the members' ports may be open to others: ${thrown.message}. Type later: evha check RUNBOOK --fix`,
    )
  }
}
