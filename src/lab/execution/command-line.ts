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
  // The stand-in has neither P2P nor IPC.
  addr: flag(''),
  port: flag(''),
  nat: flag(''),
  'disable-discovery': { type: 'boolean' },
  ipcdisable: { type: 'boolean' },
} as const

/** Without these, real clients on one machine want the same port and socket, and look for peers in the internet. */
export const aloneFlags = '--addr 127.0.0.1 --port 0 --nat none --disable-discovery --ipcdisable'
