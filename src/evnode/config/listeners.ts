import type { NodeConfig } from './config.ts'

const portOf = (address: string): number | undefined => {
  const [, port] = /:(\d+)$/.exec(address) ?? []
  return port === undefined ? undefined : Number(port)
}

/** The ports of the node itself, by their purpose. None of them takes transactions. */
export function namedPorts(config: NodeConfig): ReadonlyMap<number, string> {
  const ports = {
    RPC: config.rpc.port,
    P2P: config.p2pPort,
    Raft: config.raft.enable ? portOf(config.raft.address) : undefined,
    Prometheus: portOf(config.prometheusListen),
    pprof: portOf(config.pprofListen),
  }
  return new Map(Object.entries(ports).flatMap(([name, port]) => (port === undefined ? [] : [[port, name]])))
}

/** The same as a list: every other port of the process is the application's. */
export const nodePorts = (config: NodeConfig): readonly number[] => [...namedPorts(config).keys()]
