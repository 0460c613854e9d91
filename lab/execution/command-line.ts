import { usualNetwork } from '../../src/evnode/reth-network.ts'

/** An option with a value on a client's command line. */
export const flag = (value: string) => ({ type: 'string' as const, default: value })

/** ev-reth's options for the lab's clients; a replacement must accept them too. */
export const clientOptions = {
  datadir: flag(''),
  chain: flag(''),
  http: { type: 'boolean' },
  'http.addr': flag('127.0.0.1'),
  'http.port': flag('8545'),
  'authrpc.addr': flag('127.0.0.1'),
  'authrpc.port': flag('8551'),
  'authrpc.jwtsecret': flag(''),
  // The stand-in always writes each block to the disk before it answers, whatever these options are.
  'engine.persistence-threshold': flag('0'),
  'engine.memory-block-buffer-target': flag('0'),
  'engine.always-process-payload-attributes-on-canonical-head': { type: 'boolean', default: false },
  // The stand-in has no such cache.
  'engine.cross-block-cache-size': flag(''),
  'http.api': flag('eth,net,web3'),
  addr: flag('0.0.0.0'),
  port: flag(String(usualNetwork.port)),
  'trusted-peers': flag(''),
  'trusted-only': { type: 'boolean', default: false },
  'disable-tx-gossip': { type: 'boolean', default: false },
  'debug.startup-sync-state-idle': { type: 'boolean', default: false },
  // The stand-in takes every transaction of its peers, whatever this option is.
  'txpool.max-account-slots': flag(''),
  ipcpath: flag(usualNetwork.ipcPath),
  ipcdisable: { type: 'boolean' },
  // The stand-in discovers nobody, whatever these options are.
  nat: flag(''),
  'disable-discovery': { type: 'boolean' },
} as const

/** Where a client waits for peers. Without the last two flags a real one looks for peers in the internet. */
export const peerFlags = (address: string, port: number) =>
  `--addr ${address} --port ${port} --txpool.max-account-slots 1000 --nat none --disable-discovery`
