// Whom a node's forwarders admit. A proxy may be behind NAT, so the node is asked which address it sees.

import { isIP } from 'node:net'
import { type Advice, advice, thenTryAgain } from '../../base/advice.ts'
import { reads, sh } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { hostPort } from '../../base/host-port.ts'
import { fileExists } from '../../host/files/swap.ts'
import { isOpen } from '../../host/links.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { sshLogin } from '../../runbook/ssh-login.ts'
import type { HostPort } from '../../runbook/words.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'
import type { InstalledRoute } from '../installed-route.ts'
import { sourcesOf } from '../member-ports.ts'
import { proxyPlace } from '../route-units.ts'
import type { Admitted } from './rule.ts'

/** So many connections at once tell a proxy from whoever else connects. */
const knocks = 24
/** A burst lasts three seconds, and the node looks five times a second. */
const looksInBurst = 15
/** The kernel forgets an unanswered connection after a second. */
const forgottenMs = 1_500

/** `installed` is what that node has now. */
export async function admittedOn(
  context: NodesContext,
  node: Host,
  installed: InstalledRoute,
): Promise<Admitted> {
  const { nodes, traffic } = context.runbook
  const { proxies: wanted = [], retired = [] } = traffic.route ?? {}
  const proxies = new Map<string, string>()
  // A runbook may lack a proxy that still has users. `check` says that, and the proxy stays admitted meanwhile.
  for (const { name, ssh } of installed.proxies) {
    if (ssh === undefined || retired.includes(name)) continue
    const address = installed.admitted.get(name) ?? sshLogin.safeParse(ssh).data?.host ?? ''
    if (isIP(address) !== 0) proxies.set(name, address)
  }
  const others = [...nodes, ...traffic.hosts].filter(({ name }) => name !== node.spec.name)
  // One after the other, because the node cannot tell two proxies' connections apart.
  for (const spec of others.filter(({ name }) => [...wanted, ...retired].includes(name))) {
    const address = await addressOf(context, node, installed, spec)
    if (address !== undefined) proxies.set(spec.name, address)
  }
  return { members: nodes.map(({ address }) => address), proxies }
}

/** undefined for a proxy that needs no entry, or cannot have one yet. */
async function addressOf(
  context: NodesContext,
  node: Host,
  { admitted, forwarders }: InstalledRoute,
  spec: NodeSpec,
): Promise<string | undefined> {
  const { chain, nodes, traffic } = context.runbook
  const proxy = [...context.nodes, ...context.others].find((one) => one.spec.name === spec.name)
  const isRetired = traffic.route?.retired?.includes(spec.name) === true
  const known = admitted.get(spec.name)
  const forwarder = forwarders.find(({ rule }) => rule !== 'idle')
  const unknown = (why: string, cure: Advice) => {
    // A first rule that lacks a proxy would cut its users off.
    if (known !== undefined || forwarder?.rule !== 'missing') return known
    throw blocked(`${node.spec.name}: its forwarders cannot get their rule, because ${why}`, cure)
  }
  const [own] = (proxy && (await orNull(context, () => sourcesOf(context, proxy, [node])))) ?? []
  if (proxy === undefined || own === undefined)
    return isRetired || nodes.includes(spec)
      ? known
      : unknown(
          `the proxy ${spec.name} does not say from which address it connects`,
          advice`bring ${spec.name} back, or write \`retired: true\` for it in the runbook; ${thenTryAgain}`,
        )
  if (isRetired && !(await fileExists(context, proxy, proxyPlace(spec, chain).config))) return undefined
  if (forwarder === undefined || context.dryRun) return known ?? own
  const isReached = await orNull(context, () => isOpen(context, proxy, forwarder.listen))
  if (known !== undefined && isReached !== false) return known
  if (isReached && (await arrivesFrom(context, node, proxy, forwarder.listen, own))) return own
  const seen = await seenFrom(context, node, proxy, forwarder.listen, own)
  if (seen !== undefined || isReached === false) return seen ?? known ?? own
  return unknown(
    `the connections of the proxy ${spec.name} do not arrive from one address`,
    advice`give ${spec.name} one fixed address towards ${node.spec.address}; ${thenTryAgain}`,
  )
}

const peersOf = async (context: NodesContext, node: Host, { port }: HostPort, looks: number) =>
  peaksIn(
    await runOk(
      context,
      node,
      reads('see who connects to its forwarder', sh('count-peers.sh', { port, looks })),
    ),
  )

/** The quick test, for a proxy that gets through. */
async function arrivesFrom(context: NodesContext, node: Host, proxy: Host, to: HostPort, own: string) {
  const tunnel = await orNull(context, () => proxy.remote.tunnel(to))
  tunnel?.on('error', () => undefined)
  return (await peersOf(context, node, to, 1).finally(() => tunnel?.destroy())).has(own)
}

/** The address at which a burst of connections from the proxy arrives. It is `own` without NAT. */
async function seenFrom(context: NodesContext, node: Host, proxy: Host, to: HostPort, own: string) {
  const count = () => peersOf(context, node, to, looksInBurst)
  const knock = reads(`connect to ${hostPort(to.host, to.port)}`, [
    'bash',
    '-c',
    `for _ in {1..${knocks}}; do timeout 3 bash -c 'exec sleep 3 3<> "$0"' "$0" 2> /dev/null & done; wait`,
    `/dev/tcp/${to.host}/${to.port}`,
  ])
  const [during] = await Promise.all([count(), runOk(context, proxy, knock)])
  if (during.has(own)) return own
  if (during.size === 0) return undefined
  await context.sleep(forgottenMs)
  return risenAlone(during, await count())
}

type Peaks = ReadonlyMap<string, number>

function peaksIn(printed: string): Peaks {
  const peaks = new Map<string, number>()
  for (const [address = '', count] of printed.split('\n').map((line) => line.split(' ')))
    if (isIP(address) !== 0) peaks.set(address, Math.max(Number(count), peaks.get(address) ?? 0))
  return peaks
}

/** The one address that had most of the burst's connections, and has them no more. A stranger's stay as they were. */
export function risenAlone(during: Peaks, after: Peaks): string | undefined {
  const risen = [...during].filter(([address, peak]) => peak - (after.get(address) ?? 0) > (knocks * 2) / 3)
  return risen.length === 1 ? risen[0]?.[0] : undefined
}
