import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Host } from '../../step-kit/step.ts'

/** The distance of a full node's ports from its member's, below the range for outgoing connections. */
const above = 20_000
const below = 12_500
const ephemeralFrom = 32_768
export const away = (port: number) => (port + above < ephemeralFrom ? port + above : port - below)

/** One full node for each unit of a node, because a host may have several nodes. */
export const warmUpUnit = (spec: NodeSpec) => `evha-warm-up-${spec.unit}`

/** Without this file no full node can start; a reboot removes it. */
export const warmUpPermit = (spec: NodeSpec) => `${spec.paths.run}/permits/warm-up`

/** The full node's home, beside the seed in the member's home. */
export const warmUpHome = (home: string) => `${home}/warm-up`

/** The full node of a peer as a node of its own, with its own home, unit, ports and evha directory. */
export function fullNodeOf({ spec, remote }: Host): Host {
  const own: NodeSpec = {
    ...spec,
    home: warmUpHome(spec.home),
    unit: warmUpUnit(spec),
    rpc: { host: spec.rpc.host, port: away(spec.rpc.port) },
    ...(spec.p2pPort === undefined ? {} : { p2pPort: away(spec.p2pPort) }),
    paths: { ...spec.paths, evha: `${spec.paths.evha}/warm-up` },
  }
  return { spec: own, remote }
}

/** Where its unit file lies. */
export const warmUpUnitPath = (spec: NodeSpec) => `${spec.paths.units}/${warmUpUnit(spec)}`
