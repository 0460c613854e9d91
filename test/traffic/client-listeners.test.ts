import { expect, test } from 'vitest'
import { socketOf, socketsMax, walletFindings } from '../../src/traffic/client-listeners.ts'
import { callsAtOneClient } from '../../src/traffic/wallets/limits.ts'

const started = (flags: Record<string, string>) => ({ pid: 1, flags: new Map(Object.entries(flags)) })

test.each([
  [{}, []],
  [{ '--rpc.max-connections': 'max' }, []],
  [{ '--rpc.max-connections': '2000' }, []],
  [{ '--rpc.max-connections': '320' }, ['client-call-limit']],
  [{ '--rpc-max-connections': '100' }, ['client-call-limit']],
  [{ '--ws.api': 'eth,admin' }, ['client-api-exposed']],
])('a client with %o has the findings %o', (flags, ids) => {
  expect(walletFindings('node-1', started(flags), 2).map(({ id }) => id)).toEqual(ids)
})

test("WebSockets on the node's port leave room for the lanes and the node", () => {
  expect(socketsMax(started({}), 2)).toBe(Number.POSITIVE_INFINITY)
  const shared = socketsMax(started({ '--ws.port': '8545' }), 2)
  expect(shared).toBeGreaterThan(100)
  expect(shared + callsAtOneClient(2)).toBeLessThan(490)
})

const everywhere = { '--ws.addr': '0.0.0.0' }
const inside = { host: '127.0.0.1', port: 8546, container: 'reth' }

test.each([
  ["on the host's network", { container: 'reth' }, { host: '127.0.0.1', port: 8546 }],
  [
    'at a published port',
    { ...everywhere, container: 'reth', leads: '18546:8546' },
    { host: '::1', port: 18546 },
  ],
  ['at a port that is not published', { ...everywhere, container: 'reth', leads: '18545:8545' }, inside],
  ["on the container's loopback", { container: 'reth', leads: '18546:8546' }, inside],
])('a forwarder reaches the WebSocket of a container %s', (_, flags, listener) => {
  expect(socketOf(started(flags), { host: '::1', port: 18545 })).toEqual(listener)
})
