import { reads, sh } from '../../base/command.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { networkFlags, networkSwitches } from '../../evnode/reth-network.ts'
import { urlTarget } from '../../evnode/rpc/json-rpc.ts'

/** ev-reth's default port for its node. */
const usualEnginePort = 8551

export const memoryFlags = ['--engine.persistence-threshold', '--engine.memory-block-buffer-target'] as const
export const backFlag = '--engine.always-process-payload-attributes-on-canonical-head'
/** With it ev-reth erases its blocks down to any head that its node names (node.md: ev-reth). */
export const unwindFlag = '--engine.allow-unwind-canonical-header'

/** How many requests and WebSockets a client takes at once on one port. */
export const limitFlags = ['--rpc.max-connections', '--rpc-max-connections'] as const
const rpcFlags = ['--http.api', '--http.port', '--ws.api', '--ws.addr', '--ws.port', ...limitFlags]

const bare = (flags: readonly string[]) => flags.map((flag) => flag.slice(2)).join(' ')

export const findClients = () =>
  reads(
    'see how the execution clients were started',
    sh('find-clients.sh', {
      flags: bare([
        '--authrpc.addr',
        '--authrpc.port',
        ...memoryFlags,
        ...Object.values(networkFlags),
        ...rpcFlags,
      ]),
      switches: bare([backFlag, unwindFlag, '--ws', ...Object.values(networkSwitches)]),
    }),
    // Docker may take half a minute to describe a container.
    { timeoutMs: 60_000 },
  )

const usualHttpPort = 8545

export type Engine = Pick<ExecutionClient, 'engineUrl'>

export type Printed = ReadonlyMap<string, string>

/** The values of a repeated flag are joined by commas. */
function valuesIn(lines: string): Printed {
  const values = new Map<string, string>()
  for (const line of lines.split('\n')) {
    const [name, value] = [line.replace(/=.*/, ''), line.replace(/^[^=]*=/, '')]
    values.set(name, values.has(name) ? `${values.get(name)},${value}` : value)
  }
  return values
}

const clientsIn = (printed: string): Printed[] =>
  printed
    .split(/^client$/m)
    .slice(1)
    .map(valuesIn)

/** The processes that may have this Engine API. */
function candidates(printed: string, { engineUrl }: Engine): Printed[] {
  const engine = urlTarget(engineUrl)
  const all = clientsIn(printed)
  const portOf = (value: Printed) => Number(value.get('--authrpc.port') ?? usualEnginePort)
  // The clients of several containers have the same flags.
  const led = all.filter((value) =>
    value
      .get('leads')
      ?.split(',')
      .includes(`${engine?.port}:${portOf(value)}`),
  )
  if (led.length > 0) return led
  const onPort = all.filter((value) => portOf(value) === engine?.port)
  // Clients that share a machine may differ by their address alone.
  const exact = onPort.filter((value) => value.get('--authrpc.addr') === engine?.host)
  if (exact.length > 0) return exact
  const isLocal = (address = '') => address.startsWith('127.')
  return onPort.filter((value) => !(isLocal(engine?.host) && isLocal(value.get('--authrpc.addr'))))
}

export const printedOf = (printed: string, client: Engine): Printed | undefined =>
  candidates(printed, client)[0]

export interface ClientProcess {
  readonly pid: number
  readonly flags: Printed
}

const leadTo = (flags: Printed, port: number) =>
  flags
    .get('leads')
    ?.split(',')
    .find((one) => one.endsWith(`:${port}`))

/** The port of the host that leads to this port of the client. */
export const publishedPort = (flags: Printed, port: number): number =>
  Number.parseInt(leadTo(flags, port) ?? String(port), 10)

/** The client's container, if that has a network of its own and the host does not reach this listener in it. */
export const containerAround = (flags: Printed, port: number, isOnLoopback: boolean): string | undefined =>
  flags.has('leads') && (isOnLoopback || leadTo(flags, port) === undefined)
    ? flags.get('container')
    : undefined

/** Whether another client than this one runs in a container whose JSON-RPC has a port of the host. */
export function hasOtherPublicClient(printed: string, client: Engine): boolean {
  const own = candidates(printed, client).map((one) => one.get('container'))
  const isPublic = (one: Printed) =>
    leadTo(one, Number(one.get('--http.port') ?? usualHttpPort)) !== undefined
  return (
    own.length > 0 && clientsIn(printed).some((one) => !own.includes(one.get('container')) && isPublic(one))
  )
}

/** They wait for the client, and have its command line in their own. */
const starters = /^(docker|docker-init|podman|tini|dumb-init|sudo|runuser|su|sh|bash|dash)$/

/** The client's own process; null when there is none, or several could be it. */
export function clientProcess(printed: string, client: Engine): ClientProcess | null {
  const [flags, other] = candidates(printed, client).filter((one) => !starters.test(one.get('program') ?? ''))
  const pid = Number(flags?.get('pid'))
  return flags === undefined || other !== undefined || !Number.isInteger(pid) ? null : { pid, flags }
}
