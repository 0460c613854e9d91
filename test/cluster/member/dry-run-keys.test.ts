import { expect, test } from 'vitest'
import { withDryRunKeys, withoutDryRunIds } from '../../../src/cluster/member/dry-run-keys.ts'
import { peerIdOfPublicKey } from '../../../src/evnode/peer-id.ts'

const real = Buffer.alloc(32, 7).toString('base64')
const idOf = (key: string | undefined) => peerIdOfPublicKey(Buffer.from(key ?? '', 'base64'))

test('a node without a key gets its own key on paper; a real key stays', () => {
  const keys = withDryRunKeys({ 'node-1': real, 'node-2': '', 'node-3': '' })
  expect(keys['node-1']).toBe(real)
  expect(keys['node-2']).not.toBe(keys['node-3'])
  expect(idOf(keys['node-2'])).toMatch(/^12D3KooW/)
})

test('peer ids that exist only on paper are shown as future ones; real ones are unchanged', () => {
  const keys = withDryRunKeys({ 'node-1': real, 'node-2': '' })
  const line = `p2p.peers: "" -> /p2p/${idOf(keys['node-1'])},/p2p/${idOf(keys['node-2'])}`
  expect(withoutDryRunIds({ 'node-1': [line], 'node-2': [] })).toEqual({
    'node-1': [`p2p.peers: "" -> /p2p/${idOf(real)},/p2p/<peer id of node-2>`],
    'node-2': [],
  })
})
