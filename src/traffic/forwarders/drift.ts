// Compares a node's forwarders with the runbook, and with the kernel's rules.

import { evha } from '../../base/advice.ts'
import { changes, script } from '../../base/command.ts'
import { hostPort } from '../../base/host-port.ts'
import { isUp, readUnit, showUnit } from '../../host/systemd/systemd.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'
import { clientListeners, socketsMax } from '../client-listeners.ts'
import { type Drift, drift, driftOf } from '../inspect-route.ts'
import { type InstalledRoute, inspectRoute, readRoute } from '../installed-route.ts'
import {
  clientForwarders,
  type Forwarder,
  forwarderUnits,
  needsRule,
  type RouteScene,
} from '../route-units.ts'
import { admittedOn } from './admitted.ts'
import { keeperOf, withSocket } from './rule.ts'

export async function routeOn(context: NodesContext, node: Host): Promise<InstalledRoute> {
  const { chain } = context.runbook
  return readRoute({ [node.spec.name]: await runOk(context, node, inspectRoute(node.spec, chain)) }, chain)
}

const openIn = ({ forwarders }: InstalledRoute) =>
  forwarders.filter(({ listen, rule }) => rule === 'missing' && needsRule(listen))

/** Blocks while a forwarder listens and the kernel lacks its rule. */
export function openFindings(
  { runbook }: NodesContext,
  { spec }: Host,
  installed: InstalledRoute,
): Finding[] {
  const open = openIn(installed)
  if (open.length === 0) return []
  return [
    blocks('member-ports', spec.name, {
      what: `a forwarder listens on ${open.map(({ listen }) => hostPort(listen.host, listen.port)).join(' and ')}, and its firewall rule is missing or overtaken`,
      why: "without it other hosts can reach the node's loopback ports, and send transactions past the proxy",
      cure:
        runbook.traffic.route === null
          ? 'name its proxy in the runbook under traffic, and repeat this check. If no proxy uses it: docs/users.md#what-evha-installs'
          : evha('check', { fix: true }),
      evidence: 'ss -ltn, and the table raw of iptables',
    }),
  ]
}

const serviceOf = (socket: string) => socket.replace(/socket$/, 'service')

async function wantedOn(context: NodesContext, scene: RouteScene, node: Host): Promise<Forwarder[]> {
  const client = scene.route.forWallets ? await clientListeners(context, node) : null
  const most = client?.process ? socketsMax(client.process, scene.route.proxies.length) : undefined
  const ofClient = client === null ? [] : clientForwarders(scene, node.spec, client.eth, client.socket, most)
  return [...forwarderUnits(scene, node.spec), ...ofClient]
}

interface ForwarderDrift {
  readonly drifts: readonly Drift[]
  /** The proxies that the present rules keep out. */
  readonly unadmitted: readonly string[]
  /** The proxies that the present rules admit, and the new ones do not. */
  readonly shutOut: readonly string[]
}

export async function forwarderDrift(
  context: NodesContext,
  scene: RouteScene,
  node: Host,
  installed: InstalledRoute,
): Promise<ForwarderDrift> {
  const { chain } = context.runbook
  const wanted = await wantedOn(context, scene, node)
  // A stopped node or client hides that a forwarder is needed. So one that is not wanted now stays, and gets its rule.
  const others = installed.forwarders.filter(
    ({ unit, listen }) => needsRule(listen) && !wanted.some((one) => one.unit === unit),
  )
  const all = [...wanted, ...others.filter(({ isOn }) => isOn).map((one) => ({ ...one, files: [] }))]
  const admitted = all.some(({ listen }) => needsRule(listen))
    ? await admittedOn(context, node, installed)
    : { members: [], proxies: new Map<string, string>() }
  const found = all.map(async (forwarder) => {
    const unit = withSocket(chain, node.spec, forwarder, admitted)
    const drifts = await driftOf(context, node, unit, '')
    if (drifts.length > 0 || !needsRule(forwarder.listen)) return drifts
    if (openIn(installed).some((one) => one.unit === unit.unit))
      return drift(node, unit, '', 'lacks its rule')
    const keeper = keeperOf(unit.unit, chain)
    const isKept = isUp(readUnit(await runOk(context, node, showUnit(keeper))))
    return isKept
      ? []
      : drift(node, unit, '', `would not get its rule back after a flush: ${keeper} is stopped`)
  })
  // Before 0.9.0 a forwarder's process went on listening after its socket was disabled.
  const leftOver = others
    .filter(({ isOn }) => !isOn)
    .map(({ unit, to }) => ({
      host: node,
      unit,
      what: `the forwarder to port ${to} is disabled, and still runs`,
      install: changes('stop that forwarder', script('systemctl stop "$1"', serviceOf(unit))),
    }))
  const hasRules = installed.forwarders.some(({ rule }) => rule === 'loaded')
  return {
    drifts: [...(await Promise.all(found)).flat(), ...leftOver],
    shutOut: [...installed.admitted.keys()].filter((name) => !admitted.proxies.has(name)),
    unadmitted: [...admitted.proxies].flatMap(([name, address]) =>
      hasRules && installed.admitted.get(name) !== address ? name : [],
    ),
  }
}
