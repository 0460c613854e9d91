// The section `traffic` of a new runbook. A cluster may have proxies already, and a runbook without them would lose its users.
import { rethrowIfStopped, usage } from '../../base/errors.ts'
import { defaults } from '../../runbook/defaults.ts'
import type { DraftRoute } from '../../runbook/write.ts'
import { inspectHostForInit, readHost } from '../../steps/init/inspect.ts'
import { type InstalledProxy, inspectRoute, loginText, readRoute } from '../../traffic/installed-route.ts'
import type { FoundMembers } from './init-cluster.ts'
import { heard, type Keys, logInToAll, type NamedHost, parseTarget } from './init-hosts.ts'

/** Answers with a host's login, `nodes` or `none`; undefined when nobody can be asked. `missing` says why the cluster must have a proxy that evha has not found. */
export type AskProxy = (port: number, missing?: string) => Promise<string | undefined>

export interface RouteOptions {
  readonly keys: Keys
  ask(port: number, missing?: string): Promise<string>
  open(name: string, typed: string): Promise<NamedHost>
}

/** A proxy beside a node cannot have the port of its application. */
export const besideNode = (port: number): number => (port < 65_000 ? port + 100 : port - 100)

const nodesNamedBy = (proxy: string, nodes: readonly NamedHost[]) =>
  nodes.filter(({ typed }) => proxy === 'nodes' || typed.split('=')[0] === proxy)

/** A route that is yet to be installed; undefined for none. */
export async function newRoute(
  port: number | null,
  nodes: readonly NamedHost[],
  { ask, open }: RouteOptions,
): Promise<DraftRoute | undefined> {
  const proxy = port === null ? 'none' : await ask(port)
  if (port === null || proxy === 'none') return undefined
  const beside = nodesNamedBy(proxy, nodes)
  if (beside.length > 0)
    return { port, listen: besideNode(port), proxies: beside.map(({ name }) => ({ name })) }
  const host = await open('proxy-1', proxy)
  await logInToAll([host]).finally(() => host.remote.close())
  return { port, listen: port, proxies: [{ name: host.name, ssh: host.written }] }
}

/** The route that a cluster has, or else a new one. `given` is the value of `--proxy`. */
export async function clusterRoute(
  members: FoundMembers,
  port: number | null,
  given: string | undefined,
  options: RouteOptions,
): Promise<{ readonly route: DraftRoute | undefined; readonly warnings: readonly string[] }> {
  const [{ at: source, found }] = members
  const { chain } = found
  const nodes = members.map(({ at }) => at)
  const printed = await Promise.all(
    members.map(async ({ at, found }) => [at.name, await heard(at, inspectRoute(found, chain))] as const),
  )
  const { forwarded, outside, ...installed } = readRoute(Object.fromEntries(printed), chain)
  const proxies = [...installed.proxies]
  const inspect = async (ssh: string) => {
    const { host } = parseTarget(ssh, {}).written
    const isKnown = proxies.some(
      (one) => one.ssh !== undefined && parseTarget(one.ssh, {}).written.host === host,
    )
    if (isKnown) return true
    const there = await proxyOn(await options.open(`proxy-${proxies.length + 1}`, ssh), chain, forwarded)
    if (there !== undefined) proxies.push({ ...there, ssh })
    return there !== undefined
  }
  // Releases before 0.7.0 left no note of a proxy on another host. Its login is probably like a member's.
  const unseen: string[] = []
  if (proxies.every(({ ssh }) => ssh === undefined))
    for (const host of outside)
      await inspect(loginText({ ...source.written, host })).catch((thrown: unknown) => {
        rethrowIfStopped(thrown)
        unseen.push(host)
      })
  const isMissing = proxies.length === 0 && forwarded.length > 0
  const noLogin = `evha cannot log in to ${unseen.join(', ')}, which the members admit as a proxy`
  const missing = `the members have forwarders for a proxy on another host${unseen.length === 0 ? '' : `; ${noLogin}`}`
  const asks = proxies.length === 0 && (isMissing || port !== null)
  const answer = given ?? (asks ? await options.ask(port ?? 0, isMissing ? missing : undefined) : 'none')
  const isElsewhere = answer !== 'none' && nodesNamedBy(answer, nodes).length === 0
  const isThere = isElsewhere && (await inspect(answer))
  if (isElsewhere && !isThere && (isMissing || proxies.length > 0))
    throw usage(
      `${answer} runs no proxy of ${chain}`,
      'give --proxy the host that has the proxy now; add further hosts to traffic.proxies in the runbook later',
    )
  const [first] = proxies
  if (first === undefined) {
    const route = await newRoute(port, nodes, { ...options, ask: () => Promise.resolve(answer) })
    return { route, warnings: isMissing ? [`${missing}. The runbook lacks that proxy`] : [] }
  }
  const listed = proxies.map(({ name, ssh, paths }) =>
    ssh === undefined
      ? { name }
      : { name, ssh: parseTarget(ssh, options.keys).written, ...(paths && { paths }) },
  )
  return {
    route: { port: first.port, listen: first.listen, proxies: listed },
    warnings:
      unseen.length > Number(isThere) ? [`${noLogin}. Add each host with a proxy to traffic.proxies`] : [],
  }
}

async function proxyOn(
  at: NamedHost,
  chain: string,
  forwarded: readonly number[],
): Promise<InstalledProxy | undefined> {
  try {
    await logInToAll([at])
    const { root } = readHost(await heard(at, inspectHostForInit()))
    const { units, evha, run } = defaults.paths
    const paths = { units: root + units, evha: root + evha, run: root + run }
    const printed = { [at.name]: await heard(at, inspectRoute({ paths }, chain)) }
    const own = readRoute(printed, chain, forwarded).proxies.find(({ ssh }) => ssh === undefined)
    return own === undefined || root === '' ? own : { ...own, paths }
  } finally {
    await at.remote.close()
  }
}
