import type { NodeSpec } from './node-spec.ts'
import type { Problem } from './problem.ts'
import type { WrittenCluster, WrittenNode } from './schema.ts'
import type { HostPort } from './words.ts'

/** How users' transactions reach the node that makes the blocks. */
export interface Traffic {
  /** The runbook has the section, so a route that does not work stops a run. */
  readonly isAsked: boolean
  /** null: no proxy. */
  readonly route: Route | null
  /** The runbook has an empty list of proxies: the operator has chosen a cluster without one. */
  readonly isDeclined?: true
  /** Names of the hosts in `hosts` whose execution clients join the members' mesh. */
  readonly fullNodes: readonly string[]
  /** Hosts of proxies and full nodes that are no members. Of a spec only name, ssh, address, paths and execution count. */
  readonly hosts: readonly NodeSpec[]
}

export interface Route {
  /** The application's port on every node. */
  readonly port: number
  /** That port is the JSON-RPC of the execution clients, so any client at the head can answer. */
  readonly forWallets?: true
  /** The operator accepts WebSockets there, in which `finalized` is the client's own and ignores DA. */
  readonly webSockets?: true
  /** Where each proxy listens; the host '' is every address. */
  readonly listen: HostPort
  /** Names of nodes, or of `Traffic.hosts`. */
  readonly proxies: readonly string[]
  /** The same for proxies that are to be removed; absent without any. */
  readonly retired?: readonly string[]
}

/** The section of a runbook whose operator has chosen a cluster without a proxy. */
export const withoutProxy = 'traffic: { proxies: [] }'

type Written = NonNullable<WrittenCluster['traffic']>

export function trafficOf(
  { traffic = {}, nodes }: WrittenCluster,
  resolve: (host: WrittenNode) => NodeSpec,
): Traffic {
  const { proxies = [], fullNodes = [] } = traffic
  const own = proxies.flatMap(({ ssh, retired: _, ...rest }) =>
    ssh === undefined ? [] : { ...rest, ssh, address: ssh.host },
  )
  const route = routeOf(traffic)
  return {
    isAsked: route !== null || fullNodes.length > 0,
    route:
      route !== null && nodes.some((node) => isClientPort(resolve(node), route.port))
        ? { ...route, forWallets: true }
        : route,
    ...(traffic.proxies?.length === 0 ? { isDeclined: true } : {}),
    fullNodes: fullNodes.map(({ name }) => name),
    hosts: [...own, ...fullNodes].map(resolve),
  }
}

/** The usual port stands for the client wherever that listens. */
const isClientPort = ({ db, execution }: NodeSpec, port: number) =>
  (execution !== undefined || db === 'evm-single') &&
  (port === 8545 || new RegExp(`:${port}/?$`).test(execution?.ethUrl ?? ''))

/** A proxy holds requests while a node stops. Wallets need that only while a client stops. */
export const holdsForNodes = ({ route }: Traffic): boolean => route !== null && route.forWallets !== true

function routeOf({ port, listen = port, proxies = [], webSockets }: Written): Route | null {
  if (port === undefined || listen === undefined || proxies.length === 0) return null
  const retired = proxies.flatMap((one) => (one.retired === true ? one.name : []))
  return {
    port,
    listen: typeof listen === 'number' ? { host: '', port: listen } : listen,
    proxies: proxies.flatMap((one) => (one.retired === true ? [] : one.name)),
    ...(webSockets === true ? { webSockets } : {}),
    ...(retired.length === 0 ? {} : { retired }),
  }
}

/** Mistakes of the section that no single key shows. */
export function trafficProblems({ traffic = {} }: WrittenCluster, nodes: readonly NodeSpec[]): Problem[] {
  const { port, listen, proxies = [] } = traffic
  const missing = (key: string, hint: string): Problem[] => [
    { path: ['traffic'], atKey: true, message: `traffic.${key} is missing`, hint },
  ]
  if (proxies.length > 0 && port === undefined)
    return missing('port', 'write the port at which the application takes transactions on each node')
  if (proxies.length === 0 && (port ?? listen) !== undefined)
    return missing('proxies', 'list the hosts of the proxy, each with name and ssh, or by the name of a node')
  if (proxies.length > 0 && proxies.every(({ retired }) => retired === true))
    return [
      {
        path: ['traffic', 'proxies'],
        atKey: true,
        message: 'every proxy is retired',
        hint: 'add the new proxy first',
      },
    ]
  return [...nameProblems(traffic, nodes), ...portProblems(traffic, nodes)]
}

function nameProblems({ proxies = [], fullNodes = [] }: Written, nodes: readonly NodeSpec[]): Problem[] {
  const known = [...nodes, ...fullNodes].map(({ name }) => name)
  const at = (list: string, index: number, message: string, hint: string): Problem[] => [
    { path: ['traffic', list, index, 'name'], message, hint },
  ]
  const twice = (list: string, index: number, name: string, hint = '') =>
    at(list, index, `two hosts have the name ${name}`, `give each host its own name${hint}`)
  return [
    ...fullNodes.flatMap(({ name }, i) =>
      known.indexOf(name) < nodes.length + i ? twice('fullNodes', i, name) : [],
    ),
    ...proxies.flatMap(({ name, ssh }, i) => {
      if (proxies.findIndex((other) => other.name === name) < i) return twice('proxies', i, name)
      if (ssh !== undefined)
        return known.includes(name) ? twice('proxies', i, name, `; for a proxy on ${name} leave ssh out`) : []
      return known.includes(name)
        ? []
        : at('proxies', i, `the proxy ${name} has no ssh, and no node has that name`, 'write its ssh login')
    }),
  ]
}

/** A proxy beside a node cannot have the port of that node's application. */
function portProblems(traffic: Written, nodes: readonly NodeSpec[]): Problem[] {
  const route = routeOf(traffic)
  const beside = nodes.find(({ name }) => route?.proxies.includes(name))
  if (route === null || beside === undefined || route.listen.port !== route.port) return []
  return [
    {
      path: ['traffic', 'port'],
      message: `the proxy on ${beside.name} would listen on port ${route.port}, as the application there does`,
      hint: 'give the proxy another port: traffic.listen',
    },
  ]
}
