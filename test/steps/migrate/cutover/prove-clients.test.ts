import { expect, test } from 'vitest'
import { handed } from '../../../../src/steps/migrate/cutover/handovers.ts'
import { proveClients } from '../../../../src/steps/migrate/cutover/prove-clients.ts'
import { proveEqual, withClients } from '../../../../src/steps/migrate/cutover/prove-equal.ts'
import type { MigrationFacts } from '../../../../src/steps/migrate/facts.ts'
import { executionHosts, type TestClient } from '../../execution-hosts.ts'

const stopSource: MigrationFacts['stopSource'] = { height: 105, stopAtMs: 0, exitAtMs: 0 }
const hosts = (...clients: TestClient[]) => executionHosts(clients, { stopSource })

async function proved(...clients: TestClient[]) {
  const { context } = await hosts(...clients)
  const stands = await proveClients(context)
  if (stands === null) throw new Error('nothing was asked')
  return { stands, why: Object.fromEntries(Object.entries(stands).map(([name, { why }]) => [name, why])) }
}

test('clients at N and a few blocks below are good; one with a long replay is not; the head of each is reported', async () => {
  const { stands, why } = await proved({}, {}, { head: () => 102 }, { head: () => 7 }, { head: () => 0 })
  expect(why).toEqual({
    'node-1': '',
    'node-2': '',
    'node-3': '',
    'node-4': 'its execution client is 98 blocks behind, about 27 s of replay',
    'node-5': 'its execution client is 105 blocks behind, about 29 s of replay',
  })
  expect(Object.values(stands).map(({ height }) => height)).toEqual([105, 105, 102, 7, 0])
  expect(stands['node-2']?.hash).toBe(stands['node-1']?.hash)
})

test('names a client with another block N, or another block at its lower end, with both hashes', async () => {
  const { why } = await proved({}, { genesis: 'other' }, {}, { genesis: 'other', head: () => 103 }, {})
  expect(why).toMatchObject({ 'node-1': '', 'node-3': '', 'node-5': '' })
  expect(why['node-2']).toMatch(
    /^its execution client has a different block 105 \(0x\w{4}…\w\w\) from the client of node-1 \(0x\w{4}…\w\w\)$/,
  )
  expect(why['node-4']).toMatch(/^its execution client has a different block 103 /)
})

test('names a client that is down, hangs, or lost the block', async () => {
  const { why } = await proved(
    {},
    'down',
    { head: () => new Promise<number>(() => undefined) },
    { head: () => 106, lost: (number) => number === 105 },
    {},
  )
  expect(why['node-2']).toMatch(/^its execution client does not answer \(.*ECONNREFUSED/)
  expect(why['node-3']).toBe('its execution client does not answer within 1.5 s')
  expect(why['node-4']).toBe('its execution client is at block 106 and does not have block 105')
  expect([why['node-1'], why['node-5']]).toEqual(['', ''])
})

test('a client ahead of N is good, because its node rolls it back at the start', async () => {
  const { stands } = await proved({}, { head: () => 107 }, {})
  expect(stands['node-2']).toMatchObject({ height: 107, why: '' })
})

test('a client cannot be compared if the source has lost its last block', async () => {
  const { why } = await proved({ lost: (number) => number < 100 }, { head: () => 90 }, {})
  expect(why['node-2']).toBe(
    'block 90 of its execution client cannot be compared: the client of node-1 does not return that block',
  )
})

test('without an answer of the source, enough others that agree are the reference; one that differs prevents that', async () => {
  const agreed = await proved('down', {}, {}, {}, { head: () => 90 })
  expect([agreed.why['node-2'], agreed.why['node-3'], agreed.why['node-4']]).toEqual(['', '', ''])
  // Nobody can say whether the lower blocks belong to this chain.
  expect(agreed.why['node-5']).toMatch(/cannot be compared/)
  const spoilt = await proved('down', {}, {}, {}, { genesis: 'other' })
  for (const name of ['node-2', 'node-3', 'node-4', 'node-5'])
    expect(spoilt.why[name]).toMatch(/the client of node-1 does not return that block$/)
  const tooFew = await proved('down', {}, {}, 'down', 'down')
  expect(tooFew.why['node-2']).not.toBe('')
})

test('a node with another chain in its client is not started, however equal its store is', async () => {
  const { stands } = await proved({}, { genesis: 'other' }, {})
  const stores = { equal: ['node-2', 'node-3'], different: {}, manifestSha256: 'm' }
  expect(withClients(stores, stands)).toEqual({
    manifestSha256: 'm',
    equal: ['node-3'],
    different: { 'node-2': expect.stringMatching(/^its execution client has a different block 105/) },
  })
  expect(withClients(stores, {}).equal).toEqual([])
})

/** The step with equal stores everywhere and a working fence, so that only the clients can stop it. */
async function stepOver(facts: Partial<MigrationFacts>, ...clients: TestClient[]) {
  const { context, opened } = await executionHosts(clients, facts)
  const manifest = new Map([['000001.sst', { size: 1, digest: 'd', dataBytes: 1, touched: '1.5' }]])
  const changes = Object.fromEntries(context.nodes.map(({ spec }) => [spec.name, manifest]))
  const stores = { before: {}, otherFiles: 0, open: new Set(manifest.keys()), sha256: '', changes }
  const inStep = { ...context, attempt: 1, handovers: new Map() }
  handed.refusal.give(inStep, Promise.resolve('refused'))
  handed.stores.give(inStep, stores)
  return { verdict: await proveEqual.verify(inStep, await proveEqual.apply(inStep)), opened }
}

test('the step continues without a node whose client differs, but stops without enough nodes for the quorum', async () => {
  const five = await stepOver({ stopSource }, {}, { genesis: 'other' }, {}, {}, 'down')
  expect(five.verdict).toMatchObject({ done: false, why: expect.stringMatching(/^only 2 of 4 peers /) })
  const four = await stepOver({ stopSource }, {}, { genesis: 'other' }, {}, {}, {})
  expect(four.verdict).toMatchObject({
    done: true,
    output: {
      equal: ['node-3', 'node-4', 'node-5'],
      different: { 'node-2': expect.stringMatching(/a different block 105/) },
      clients: { 'node-2': { height: 105 } },
    },
  })
})

test('harm: without the clients in the proof all stores are equal, and the quorum would have a node that cannot lead', async () => {
  const without = await stepOver(
    { check: {} as MigrationFacts['check'], stopSource },
    {},
    { genesis: 'other' },
    'down',
  )
  expect(without.verdict).toMatchObject({
    done: true,
    output: { equal: ['node-2', 'node-3'], different: {} },
  })
  expect(without.opened).toEqual([])
})

test('on a chain without clients none is asked, and no question is repeated when all are near N', async () => {
  const { context, opened } = await hosts({}, {}, { head: () => 97 })
  expect(await proveClients({ ...context, facts: { stopSource } })).toBeNull()
  expect(opened).toEqual([])
  await proveClients(context)
  // Two questions to each client, and the eight blocks below N from the source's.
  expect(opened.filter((name) => name !== 'node-1')).toHaveLength(4)
  expect(opened.filter((name) => name === 'node-1')).toHaveLength(10)
})
