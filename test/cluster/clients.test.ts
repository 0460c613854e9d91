import { expect, test } from 'vitest'
import { clientsOfCluster, sinceThen } from '../../src/cluster/clients.ts'
import { clientOf } from '../../src/evm/execution.ts'
import { executionHosts, type TestClient } from '../steps/execution-hosts.ts'

/** The first block of the cluster is 105; node-2 leads. */
async function seen(heads: readonly (number | null)[], ...clients: TestClient[]) {
  const { context } = await executionHosts(clients)
  const members = context.nodes.map((host, k) => ({ host, head: heads[k] ?? null }))
  const client = clientOf(context, context.source)
  if (client === null) throw new Error('the chain has clients')
  const stands = await clientsOfCluster(context, members, { client, leader: 'node-2', block: 105 })
  return { stands, why: Object.values(stands).map(({ why }) => why) }
}

test('clients with the first block of the cluster, at or above the heads of their nodes, are good', async () => {
  const { why, stands } = await seen([105, 106, null], { head: () => 106 }, { head: () => 107 }, {})
  expect(why).toEqual(['', '', ''])
  expect(stands['node-2']?.height).toBe(107)
})

test("names each client with another first block than the leader's", async () => {
  const { why } = await seen([105, 105, 105], {}, {}, { genesis: 'other' })
  expect(why.slice(0, 2)).toEqual(['', ''])
  expect(why[2]).toMatch(
    /^its execution client has a different block 105 \(0x\S+\) from the client of node-2 \(0x\S+\)$/,
  )
})

test('names a client that ends below it, is below its own node, or does not answer, with the reason', async () => {
  const { why } = await seen(
    [105, 106, 108, 105],
    { head: () => 104 },
    { head: () => 106 },
    { head: () => 106 },
    'down',
  )
  expect(why).toEqual([
    'its execution client ends at block 104 and does not have block 105 of the cluster',
    '',
    'its execution client is at block 106 and its node at 108: does the node use another client?',
    expect.stringMatching(/^its execution client does not answer \(/),
  ])
})

test("if the leader's client does not answer, the others are compared with each other", async () => {
  const { why } = await seen([105, 105, 105, 105], {}, 'down', {}, { genesis: 'other' })
  expect(why[0]).toBe('')
  expect(why[1]).toMatch(/does not answer/)
  expect(why[2]).toBe('')
  expect(why[3]).toMatch(/from the client of node-1/)
})

test('names a client that did not move during the watch, but not one that was silent before', () => {
  const at = (height: number | null, why = '') => ({ height, hash: null, why })
  expect(
    sinceThen(
      { a: at(108), b: at(105), c: at(108), d: at(105, 'wrong') },
      { a: at(105), b: at(105), c: at(null, 'silent') },
    ),
  ).toEqual({
    a: at(108),
    b: at(105, 'its execution client stayed at block 105 while evha watched'),
    c: at(108),
    d: at(105, 'wrong'),
  })
})

test('names no client on a chain without a new block during the watch', () => {
  const at = (height: number) => ({ height, hash: null, why: '' })
  const now = { a: at(146), b: at(146), c: at(145) }
  expect(sinceThen(now, { a: at(146), b: at(146), c: at(145) })).toEqual(now)
})
