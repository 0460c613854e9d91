import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { peerIdOf } from '../../../src/evnode/peer-id.ts'
import { wholeRpc } from '../../evnode/whole-rpc.ts'
import { freePorts } from '../../free-ports.ts'
import { ownAddress } from '../own-address.ts'
import { until } from './until.ts'

/** The addresses of a test's node. */
export interface Place {
  readonly name: string
  readonly home: string
  readonly address: string
  readonly rpcPort: number
  readonly p2pPort: number
  readonly raftPort: number
}

/** A loopback address for only one user in this process, with free ports. */
export async function placeFor(home: string, name: string): Promise<Place> {
  const address = ownAddress()
  const [rpcPort = 0, p2pPort = 0, raftPort = 0] = await freePorts(address, 3)
  return { name, home, address, rpcPort, p2pPort, raftPort }
}

/** Flags of a single sequencer at a place. */
export function singleFlags(place: Place): string[] {
  return [
    '--evnode.rpc.address',
    `${place.address}:${place.rpcPort}`,
    '--evnode.p2p.listen_address',
    `/ip4/${place.address}/tcp/${place.p2pPort}`,
  ]
}

/** A single sequencer would retry a failed flush until the time limit of its stop (node.md: Stop). */
export const briefFlush = ['--evnode.da.max_submit_attempts', '1']

export const p2pAddressOf = ({ address, p2pPort, home }: Place): string =>
  `/ip4/${address}/tcp/${p2pPort}/p2p/${peerIdOf(readFileSync(join(home, 'config', 'node_key.json'), 'utf8'))}`

/** Flags of a member among members. */
export function memberFlags(place: Place, members: readonly Place[]): string[] {
  const others = members.filter((member) => member !== place)
  return [
    ...singleFlags(place),
    '--evnode.p2p.peers',
    others.map(p2pAddressOf).join(','),
    '--evnode.raft.enable=true',
    // The longest possible lease, so that no leader loses it on a busy machine.
    '--evnode.raft.leader_lease_timeout',
    '350ms',
    '--evnode.raft.node_id',
    place.name,
    '--evnode.raft.raft_addr',
    `${place.address}:${place.raftPort}`,
    '--evnode.raft.raft_dir',
    join(place.home, 'raft'),
    '--evnode.raft.peers',
    others.map((other) => `${other.name}@${other.address}:${other.raftPort}`).join(','),
  ]
}

export function rpcOf({ address, rpcPort }: Place) {
  const open = () =>
    new Promise<ReturnType<typeof connect>>((resolve, reject) => {
      const socket = connect(rpcPort, address, () => resolve(socket))
      socket.once('error', reject)
    })
  return wholeRpc(open, { timeoutMs: 10_000 })
}

/** The store's head over RPC; undefined while the node does not answer. */
export async function heightOf(place: Place): Promise<number | undefined> {
  const state = await rpcOf(place).state()
  return state.kind === 'ok' ? state.value.lastBlockHeight : undefined
}

/** Waits until the node's head is at least this. */
export function reaches(place: Place, height: number): Promise<number> {
  return until(`${place.name} at height ${height}`, async () => {
    const now = await heightOf(place)
    return now !== undefined && now >= height ? now : undefined
  })
}

export async function hashAt(place: Place, height: number): Promise<string> {
  const block = await rpcOf(place).block(height)
  if (block.kind !== 'ok') throw new Error(`${place.name} does not give block ${height}: ${block.kind}`)
  return block.value.hash
}
