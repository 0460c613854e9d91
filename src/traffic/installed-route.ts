// The route that the hosts have, whatever a runbook says. A proxy on another host may leave no trace on a member, so the members keep a note of it.

import { isIP } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { type Command, changes, reads, script, sh } from '../base/command.ts'
import { hostPort, splitHostPort } from '../base/host-port.ts'
import { everyLabelled } from '../host/labelled-lines.ts'
import { defaults } from '../runbook/defaults.ts'
import type { NodePaths, NodeSpec } from '../runbook/node-spec.ts'
import type { SshLogin } from '../runbook/ssh-login.ts'
import { onEach, runOk } from '../step-kit/run-command.ts'
import type { NodesContext } from '../step-kit/step.ts'
import { type Forwarder, forwarded as offeredAs } from './route-units.ts'

/** A proxy in the words of a runbook. */
export interface InstalledProxy {
  readonly name: string
  /** `[user@]host[:port]`; absent on the host of the member with that name. */
  readonly ssh?: string
  /** Absent for the usual ones. */
  readonly paths?: NodePaths
  readonly port: number
  readonly listen: number | string
}

export interface InstalledForwarder extends Omit<Forwarder, 'files'> {
  /** False when only its process is left. */
  readonly isOn: boolean
  /** Whether the kernel has its rule; `idle` when it does not listen, or the login cannot see the rules. */
  readonly rule: 'loaded' | 'missing' | 'idle'
}

export interface InstalledRoute {
  readonly forwarders: readonly InstalledForwarder[]
  /** The address that the forwarders admit for each proxy, by its name. */
  readonly admitted: ReadonlyMap<string, string>
  readonly proxies: readonly InstalledProxy[]
  /** The ports to which forwarders lead. */
  readonly forwarded: readonly number[]
  /** Addresses that the forwarders admit, and that are no member's. They may be out of date. */
  readonly outside: readonly string[]
}

export const walletPort = 8545

export const notesDir = ({ paths }: Pick<NodeSpec, 'paths'>) => `${paths.evha}/proxies`

export const inspectRoute = ({ paths }: Pick<NodeSpec, 'paths'>, chain: string): Command =>
  reads(
    'look for proxies and forwarders',
    sh('inspect-installed-route.sh', {
      units: paths.units,
      chain,
      config: `${paths.evha}-proxy/${chain}.cfg`,
      noted: notesDir({ paths }),
      admitted: `${paths.evha}/guard/admitted`,
    }),
  )

/** `printed` has the output of `inspectRoute` by the name of its host. `known`: forwarded ports that other hosts have. */
export function readRoute(
  printed: Readonly<Record<string, string>>,
  chain: string,
  known: readonly number[] = [],
): InstalledRoute {
  const hosts = Object.entries(printed).map(([name, text]) => ({ name, lines: everyLabelled(text) }))
  const all = (label: string) => [...new Set(hosts.flatMap(({ lines }) => lines(label)))]
  const own = all('forwarder').map((unit) => Number.parseInt(unit.slice(`evha-forward-${chain}-`.length), 10))
  const forwarded = [...new Set([...known, ...own])].filter((port) => port > 0)
  const running = hosts.flatMap(({ name, lines }): InstalledProxy[] => {
    const [, bind] = /^([\w.:[\]-]*:\d+)$/.exec(lines('bind')[0] ?? '') ?? []
    if (bind === undefined) return []
    // Only the plain proxy sends to the single sequencer's application.
    const target = Number(/^_single \S+:(\d+) track /m.exec(lines('server').join('\n'))?.[1])
    const port = forwarded.find((one) => offeredAs(one) === target) ?? (target || walletPort)
    return [{ name, port, listen: listenIn(bind) }]
  })
  const noted = all('noted').flatMap(notedIn)
  const admits = all('admits').flatMap((line) => line.replaceAll("'", '').split(' '))
  const named = admits.map((word) => word.split('=')).filter(([, address = '']) => isIP(address) !== 0)
  const admitted = new Map(named.map(([name = '', address = '']) => [name, address]))
  // Before 0.9.0 the guards kept the forwarders' ports.
  const byGuards = hosts.flatMap(({ lines }) => {
    const [members = [], ...others] = lines('admitted').map((line) => line.split(' '))
    return others.flat().filter((address) => isIP(address) !== 0 && !members.includes(address))
  })
  const outside = [...[...admitted.values()].filter((address) => !admits.includes(address)), ...byGuards]
  const proxies = [...running, ...noted]
  return {
    forwarders: all('listens').flatMap((line) => forwarderIn(line, all('forwarder'))),
    admitted,
    proxies: proxies.filter((one, k) => proxies.findIndex(({ name }) => name === one.name) === k),
    forwarded,
    outside: [...new Set(outside)],
  }
}

function forwarderIn(line: string, on: readonly string[]): InstalledForwarder[] {
  const [unit = '', address = '', to, said] = line.split(' ')
  const listen = splitHostPort(address)
  if (listen === null || isIP(listen.host) === 0) return []
  const rule = said === 'loaded' || said === 'idle' ? said : 'missing'
  return [{ unit, listen, to: Number(to), isOn: on.includes(unit), rule }]
}

/** A note goes into runbooks and printed commands, so it may have only plain words. */
function notedIn(line: string): InstalledProxy[] {
  const [name = '', port, listen = '', ssh, units, evha, run] = line.split(' ')
  if (ssh === undefined || !/^\w[\w.-]* \d+( [\w.@:/+[\]-]+)+$/.test(line)) return []
  const paths = units && evha && run ? { paths: { units, evha, run } } : {}
  return [{ name, ssh, port: Number(port), listen: listenIn(listen), ...paths }]
}

const listenIn = (bind: string) => (bind.startsWith(':') ? Number(bind.slice(1)) : bind)

export const loginText = ({ host, port, user }: SshLogin): string =>
  `${user === undefined ? '' : `${user}@`}${host.includes(':') ? `[${host}]` : host}${port === undefined ? '' : `:${port}`}`

/** Notes the runbook's proxies on other hosts, and forgets the retired ones. Other notes stay, because the runbook may lack a proxy. */
export async function noteProxies(context: NodesContext): Promise<void> {
  const { route, hosts } = context.runbook.traffic
  if (route === null) return
  const listen = hostPort(route.listen.host, route.listen.port)
  const words = hosts.flatMap(({ name, ssh, paths }) => {
    const own = isDeepStrictEqual(paths, defaults.paths) ? [] : [paths.units, paths.evha, paths.run]
    if (route.proxies.includes(name))
      return [name, [name, route.port, listen, loginText(ssh), ...own].join(' ')]
    return route.retired?.includes(name) ? [name, ''] : []
  })
  if (words.length === 0) return
  // Before a migration evha has no directory on a host.
  const write = `. atomic-write.sh
dir=$1
shift
[ -d "\${dir%/*}" ] || exit 0
mkdir -p "$dir"
while [ "$#" -gt 0 ]; do
  if [ -n "$2" ]; then write_atomic "$dir/$1" "$2"; else rm -f "$dir/$1"; fi
  shift 2
done`
  await onEach(context.nodes, (host) =>
    runOk(
      context,
      host,
      changes('note the proxies on other hosts', script(write, notesDir(host.spec), ...words)),
    ),
  )
}
