import { expect, test } from 'vitest'
import { socketsMax, walletFindings } from '../../src/traffic/client-listeners.ts'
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
