import { posix } from 'node:path'
import { away } from '../../evm/warm-up/place.ts'
import { defaultP2pPort } from '../../evnode/config/config.ts'
import { usualNetwork } from '../../evnode/reth-network.ts'
import type { Rehearsable } from '../../evnode/unit/rehearsed.ts'
import { testApplication } from '../../evnode/unit/rehearsed.ts'
import { defaults } from '../../runbook/defaults.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { SshLogin } from '../../runbook/ssh-login.ts'
import { plainRunbookText } from '../../runbook/write.ts'
import { stageName, stageRoot, stageUser } from '../../steps/migrate/rehearse/stage-host.ts'

/** Any free port would do. */
const daPortsFrom = 9980

export interface StagingHost {
  readonly ssh: SshLogin
  /** For the other staging hosts. */
  readonly address: string
  readonly busy: readonly number[]
}

interface Derived {
  readonly chain: string
  readonly isContained: boolean
  readonly hasClients: boolean
  readonly like: Rehearsable
  readonly hasHaproxy: boolean
}

/**
 * A staging runbook like `production`, with its nodes dealt to the hosts in turn. It has none of production's hooks,
 * full nodes and ways to DA, and one proxy on the first node's loopback. Ports are production's where they are free, because a firewall may know those.
 */
export function stagingRunbook(
  production: LoadedRunbook,
  hosts: readonly StagingHost[],
  { chain, isContained, hasClients, like, hasHaproxy }: Derived,
) {
  const taken = hosts.map(({ busy }) => new Set(busy))
  // A pause of submissions blocks one port for the node's user. Followers on the same host have that user, and must still read DA.
  const daPort = () => takePort(taken, daPortsFrom)
  const da = { ports: production.nodes.map(daPort), inlet: daPort() }
  const daOf = (k: number) => ({ address: `http://127.0.0.1:${da.ports[k]}` })
  const { source, raft, copy, window } = production
  const placed = production.nodes.map((_node, k) => {
    const at = k % hosts.length
    const port = (usual: number) => takePort(taken.slice(at, at + 1), usual)
    const [name, dir] = [`${stageName}-${k + 1}`, `${stageRoot}/${k + 1}`]
    const ethPort = port(8545)
    const execution = {
      ethUrl: `http://127.0.0.1:${ethPort}`,
      engineUrl: `http://127.0.0.1:${port(8551)}`,
      jwtSecretFile: `${dir}/etc/jwt.hex`,
      unit: `${name}-client.service`,
    }
    const node = {
      name: `stage-${k + 1}`,
      ssh: hosts[at]?.ssh,
      address: hosts.length === 1 ? `127.0.0.${41 + k}` : hosts[at]?.address,
      binary: `/opt/${name}/${posix.basename(source.binary)}`,
      home: `${dir}/home`,
      unit: `${name}.service`,
      passphraseFile: `${dir}/etc/passphrase`,
      rpc: `127.0.0.1:${port(defaults.rpc.port)}`,
      raftPort: port(raft.port),
      p2pPort: port(source.p2pPort ?? defaultP2pPort),
      paths: { evha: `${dir}/evha`, run: `/run/${name}` },
      ...(k === 0 ? {} : { da: daOf(k) }),
      ...(hasClients ? { execution } : {}),
    }
    return { node, ethPort, clientPort: port(usualNetwork.port) }
  })
  // Nodes with one address cannot share a port.
  const hasAddresses = hosts.length === 1 || hosts.length === placed.length
  const moved = Object.entries(hasAddresses ? like.listeners : {}).map(([flag, was]) => ({
    flag,
    was,
    port: takePort(taken, was),
  }))
  const { route } = production.traffic
  const intake = moved.find(({ was }) => was === route?.port)
  const forWallets = route?.forWallets === true && hasAddresses
  const port = forWallets ? 8545 : intake?.port
  const proxy = hasHaproxy && port !== undefined ? takePort(taken, port + 100) : null
  const user = /^\d+$/.test(like.user) ? stageUser : like.user
  const written = {
    version: 1,
    chain,
    staging: true,
    node: { db: source.db, ...(isContained ? { runs: 'compose' } : user === '' ? {} : { user }) },
    nodes: placed.map(({ node }) => node),
    source: 'stage-1',
    // The pace of these hosts says nothing of production's.
    raft: { timing: raft.timing, waiveSlowerBlocks: 'a rehearsal' },
    da: daOf(0),
    copy: { ...copy, binary: true },
    window,
    traffic:
      proxy === null
        ? { proxies: [] }
        : { port, listen: `127.0.0.1:${proxy}`, proxies: [{ name: 'stage-1' }] },
  }
  return {
    text: plainRunbookText(written),
    da,
    like: { ...like, listeners: Object.fromEntries(moved.map(({ flag, port: at }) => [flag, at])) },
    leftOut: [
      ...like.leftOut,
      ...(hasAddresses ? [] : Object.keys(like.listeners).map((flag) => `--${flag}`)),
      ...(route === null || proxy !== null
        ? []
        : [hasHaproxy ? 'the proxy' : 'the proxy (the spare host has no HAProxy)']),
    ],
    /** The proxy's port, if evha can write transactions of this application. */
    sendsTo: intake?.flag === testApplication.listener ? proxy : null,
    /** Without a proxy the wallets of an EVM chain ask the sequencer's client. */
    walletsSendTo: (forWallets ? proxy : null) ?? placed[0]?.ethPort ?? null,
    /** The P2P port of each node's execution client. */
    clientPorts: placed.map(({ clientPort }) => clientPort),
  }
}

/** The first port from `usual` on that is free on these hosts, as is its twin for the full node of a warm-up. */
function takePort(taken: readonly Set<number>[], usual: number): number {
  let port = usual
  while (taken.some((ports) => ports.has(port) || ports.has(away(port)))) port += 1
  for (const ports of taken) ports.add(port).add(away(port))
  return port
}
