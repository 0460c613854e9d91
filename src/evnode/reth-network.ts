// How ev-reth finds its peers and whom it tells of transactions (node.md: Transaction pool).
import { createECDH } from 'node:crypto'
import { hostPort } from '../base/host-port.ts'
import { isObject } from './json.ts'

export const networkFlags = {
  port: '--port',
  ipcPath: '--ipcpath',
  config: '--config',
  trustedPeers: '--trusted-peers',
  keyFile: '--p2p-secret-key',
  /** Limits the transactions of one sender that come from peers, which announce each only once. */
  slots: '--txpool.max-account-slots',
  /** Holds only for transactions that come from peers. */
  leastTip: '--txpool.minimum-priority-fee',
} as const

/** Flags of which only the presence counts. The value of `key` is a secret. */
export const networkSwitches = {
  noIpc: '--ipcdisable',
  trustedOnly: '--trusted-only',
  noGossip: '--disable-tx-gossip',
  keepsLocals: '--txpool.no-local-transactions-propagation',
  /** Without it a started client ignores its peers' transactions until its next block, and never asks for them. */
  hearsAtOnce: '--debug.startup-sync-state-idle',
  key: '--p2p-secret-key-hex',
} as const

export const usualNetwork = { port: 30303, slots: 16, ipcPath: '/tmp/reth.ipc' } as const

/** Below the data directory. A running client has `open` open. */
export const rethFiles = { settings: 'reth.toml', identity: 'discovery-secret', open: 'db/mdbx.lck' } as const

/** A client dials a new peer at its next round. */
export const dialRoundMs = 5_000

/** After a lost connection or a failed dial it waits 30 s, and notices their end up to 15 s late. */
export const redialMs = 45_000 + dialRoundMs

export const enodeOf = (id: string, address: string, port: number) =>
  `enode://${id}@${hostPort(address, port)}`

/** The public keys of all enodes in a text, in lower case. */
export const idsIn = (text: string): string[] =>
  [...text.matchAll(/enode:\/\/([0-9a-f]{128})/gi)].map(([, id = '']) => id.toLowerCase())

/** The public key of the text of a `discovery-secret`; undefined when it holds no key. */
export function idOfSecret(text: string): string | undefined {
  const hex = /^(?:0x)?([0-9a-f]{64})$/i.exec(text.trim())?.[1]
  if (hex === undefined) return undefined
  const key = createECDH('secp256k1')
  try {
    key.setPrivateKey(hex, 'hex')
  } catch {
    return undefined
  }
  return key.getPublicKey('hex').slice(2)
}

export type AdminCall = readonly [method: string, ...params: string[]]

export const admin = {
  self: ['admin_nodeInfo'],
  peers: ['admin_peers'],
  trust: (enode: string): AdminCall => ['admin_addTrustedPeer', enode],
  distrust: (enode: string): AdminCall => ['admin_removeTrustedPeer', enode],
  /** Has no effect on a trusted peer. */
  disconnect: (enode: string): AdminCall => ['admin_removePeer', enode],
} as const

/** Several calls as one line of JSON-RPC; the id of each is its index. */
export const batchOf = (calls: readonly AdminCall[]): string =>
  JSON.stringify(calls.map(([method, ...params], id) => ({ jsonrpc: '2.0', id, method, params })))

const textOf = (value: unknown) => (typeof value === 'string' ? value : '')

/** Identity and P2P port in the answer to `admin.self`. Its address is of no use: it may be a container's, or loopback. */
export function selfIn(result: unknown): { readonly id: string; readonly port: number } | undefined {
  if (!isObject(result) || !isObject(result['ports'])) return undefined
  const [id] = idsIn(textOf(result['enode']))
  const port = portIn(result['ports']['listener'])
  return id === undefined || port === undefined ? undefined : { id, port }
}

export function portIn(value: unknown): number | undefined {
  const port = typeof value === 'number' ? value : Number(textOf(value))
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : undefined
}

/** The addresses of the connected peers by their ids, in the answer to `admin.peers`. */
export function peersIn(result: unknown): ReadonlyMap<string, string> | undefined {
  if (!Array.isArray(result)) return undefined
  return new Map(
    result.filter(isObject).flatMap(({ enode }) => {
      const address =
        /@\[?([0-9a-f.:]{2,45}?)\]?:\d+(?:\?|$)/i.exec(textOf(enode))?.[1] ?? 'an unknown address'
      return idsIn(textOf(enode)).map((id) => [id, address] as const)
    }),
  )
}
