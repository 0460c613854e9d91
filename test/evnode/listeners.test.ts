import { expect, test } from 'vitest'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import { movedListener, movedListeners, rpcAddressOf } from '../../src/evnode/config/listeners.ts'

const move = { source: '10.0.0.1', own: '10.0.0.2' }

test.each([
  ['0.0.0.0:9090', '0.0.0.0:9090'],
  [':9090', ':9090'],
  ['[::]:9090', '[::]:9090'],
  ['127.0.0.1:9090', '127.0.0.1:9090'],
  ['localhost:9090', 'localhost:9090'],
  ['10.0.0.1:9090', '10.0.0.2:9090'],
  ['198.51.100.1:9090', '10.0.0.2:9090'],
  ['[2001:db8::1]:9090', '10.0.0.2:9090'],
])('a listener on %s is on %s at another member, and stays on the source', (written, moved) => {
  expect(movedListener(written, move)).toBe(moved)
  expect(movedListener(written, { ...move, own: move.source })).toBe(written)
})

test('the listeners of evnode.yaml move, and absent ones stay absent', () => {
  const text = 'instrumentation:\n  prometheus_listen_addr: 10.0.0.1:26660\n'
  expect(mergeConfig(text, movedListeners(text, move)).text).toBe(text.replace('0.1:', '0.2:'))
})

test.each([
  ['0.0.0.0:7331', '127.0.0.1', false, '0.0.0.0:7332'],
  [':7331', '127.0.0.1', false, ':7332'],
  ['[::]:7331', '::1', false, '[::]:7332'],
  ['0.0.0.0:7331', '10.0.0.2', false, '10.0.0.2:7332'],
  ['0.0.0.0:7331', '10.0.0.1', true, '0.0.0.0:7332'],
  ['127.0.0.1:7331', '127.0.0.1', false, '127.0.0.1:7332'],
  ['10.0.0.1:7331', '10.0.0.2', false, '10.0.0.2:7332'],
])('RPC on %s, reached at %s (the source: %s), listens on %s', (rpcListen, host, isModel, listens) => {
  expect(rpcAddressOf({ rpcListen }, { host, port: 7332 }, isModel)).toBe(listens)
})
