import { expect, test } from 'vitest'
import { enodeOf, idOfSecret, peersIn, selfIn } from '../../src/evnode/reth-network.ts'
import { spliced, trustedNodesIn, withOwnNodes } from '../../src/evnode/reth-settings.ts'

const id = (digit: string) => digit.repeat(128)
const [a, b] = [enodeOf(id('a'), '192.0.2.1', 30303), enodeOf(id('b'), '2001:db8::2', 30304)]

function edited(toml: string, own: Record<string, string>): string {
  const change = withOwnNodes(toml, new Map(Object.entries(own)))
  return change === null ? toml : spliced(toml, change)
}

test('the identity of a client is the public key of its secret', () => {
  // The base point of secp256k1.
  expect(idOfSecret(`${'0'.repeat(63)}1\n`)).toMatch(/^79be667ef9dcbbac[0-9a-f]{96}9c47d08ffb10d4b8$/)
  for (const text of ['', '0'.repeat(64), 'f'.repeat(64), 'ab']) expect(idOfSecret(text)).toBeUndefined()
})

test("reads ev-reth's answers, and takes nothing from them that could break a reth.toml", () => {
  expect(selfIn({ enode: a, ports: { listener: 30303 } })).toEqual({ id: id('a'), port: 30303 })
  expect(selfIn({ enode: a, ports: { listener: '1"' } })).toBeUndefined()
  expect(selfIn({ enode: 'enode://a"@x', ports: { listener: 1 } })).toBeUndefined()
  expect([...(peersIn([{ enode: `${a}?discport=49072` }, { enode: b }, null]) ?? [])]).toEqual([
    [id('a'), '192.0.2.1'],
    [id('b'), '2001:db8::2'],
  ])
})

test.each([
  [
    'as ev-reth writes it',
    '# größe\n[peers]\ntrusted_nodes = []\ntrusted_nodes_only = false\n\n[peers.x]\n',
    [],
  ],
  ["with the operator's peer", `[peers]\ntrusted_nodes = [\n  "${b}", # [ours]\n  # "${a}"\n]\n`, [id('b')]],
])('entries come, change and go without a trace in a file %s', (_, toml, others) => {
  const once = edited(toml, { 'node-2': a, 'node-3': b })
  expect(once).toContain(`trusted_nodes = [\n    "${a}", # evha: node-2\n    "${b}", # evha: node-3\n`)
  expect(withOwnNodes(once, trustedNodesIn(once)?.own ?? new Map())).toBeNull()
  const later = edited(once, { 'node-3': a })
  expect(trustedNodesIn(later)).toEqual({ own: new Map([['node-3', a]]), others, isOnly: false })
  expect(edited(later, {})).toBe(toml)
})

test('a list on one line keeps its entries, and a file without a list gets one', () => {
  const own = `trusted_nodes = [\n    "${a}", # evha: n\n`
  expect(edited(`[peers]\ntrusted_nodes = ['${b}']`, { n: a })).toBe(`[peers]\n${own}'${b}']`)
  expect(edited('[peers]\nx = 1\n', { n: a })).toBe(`[peers]\n${own}]\nx = 1\n`)
  expect(edited('[prune]\nx = 1', { n: a })).toBe(`[prune]\nx = 1\n[peers]\n${own}]\n`)
})

test.each([
  'peers.trusted_nodes = []\n',
  'peers = { max_backoff_count = 5 }\n',
  '["peers"]\n',
  '[peers]\n"trusted_nodes" = []\n',
  '[peers]\ntrusted_nodes = [ # ]\n',
  'x = """\n[peers]\n"""\n',
])('a file in another form is left alone: %j', (toml) => {
  expect(trustedNodesIn(toml)).toBeNull()
  expect(edited(toml, { n: a })).toBe(toml)
})
