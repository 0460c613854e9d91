// The stand-in's submitter and reader, with the slow DA before the lab's.

import { once } from 'node:events'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startDa } from '../../../../lab/da/da.ts'
import { ChainStore } from '../../../../lab/standin/chain/chain-store.ts'
import { callDa } from '../../../../lab/standin/chain/da-client.ts'
import { DaInclusion } from '../../../../lab/standin/chain/da-inclusion.ts'
import { DaSubmitter } from '../../../../lab/standin/chain/da-submitter.ts'
import { subscribe } from '../../../../lab/standin/chain/da-subscription.ts'
import type { Node } from '../../../../lab/standin/chain/node.ts'
import { signBlock } from '../../../../lab/standin/chain/signed-block.ts'
import { standinEnvironment } from '../../../../lab/standin/environment.ts'
import { Secret } from '../../../../src/base/secret.ts'
import { isSyncing } from '../../../../src/evnode/da.ts'
import { namespaceHexOf } from '../../../../src/evnode/da-namespace.ts'
import { scratch } from '../../../host/locally.ts'
import { otherChainOn } from '../../../hosts/other-chain.ts'
import { slowDaAt, twiceBeforeData } from '../../../hosts/slow-da.ts'
import { slowDaServer } from '../../../hosts/slow-da-server.ts'

const key = { publicKey: Buffer.alloc(32), sign: () => Buffer.alloc(64) }
const [headersKey, dataKey] = ['last-submitted-header-height', 'last-submitted-data-height']
const namespaces = ['headers', 'data'].map((name) =>
  Buffer.from(namespaceHexOf(name), 'hex').toString('base64'),
)

async function slowDa() {
  const da = await startDa({
    host: '127.0.0.1',
    port: 0,
    blockTimeMs: 600_000,
    logFile: join(scratch(), 'da.log'),
  })
  const server = slowDaServer(da.port).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.close().closeAllConnections()
    return da.close()
  })
  const { port } = server.address() as AddressInfo
  const slow = slowDaAt(async () => connect(port, '127.0.0.1'))
  await slow.set({ passMs: [0, 0], answerMs: 0 })
  const route = { daAddress: `http://127.0.0.1:${port}`, daAuthToken: undefined, daTimeoutMs: 30_000 }
  const call = (method: string, ...params: unknown[]) =>
    callDa(route, method, params, AbortSignal.timeout(30_000))
  const other = otherChainOn(async () => connect(port, '127.0.0.1'), {
    header: namespaceHexOf('headers'),
    data: namespaceHexOf('data'),
  })
  return { ...slow, server, route, call, other }
}

const today = { EVHA_STANDIN_RELEASE: 'v1.6.0' }

/** A node with three blocks, of which only the second has a transaction. It is v1.2.3, which has every fault. */
function nodeAt({ route }: { readonly route: object }, dir = scratch(), variables = {}) {
  const store = new ChainStore(dir)
  for (const transactions of [[], ['AA=='], []].slice(store.head.height))
    store.append(signBlock({ chainId: 'test', parent: store.head, timeNs: 1n, transactions }, key), '')
  const said: string[] = []
  const say = (text: string) => said.push(text)
  const log = { of: () => log, info: say, warn: say, error: say }
  const config = { daNamespace: 'headers', daDataNamespace: 'data', daBlockTimeMs: 10, ...route }
  const node = {
    ...{
      store,
      key,
      log,
      environment: standinEnvironment({ EVHA_STANDIN_RELEASE: 'v1.2.3', ...variables }, 'testapp'),
    },
    genesis: { chainId: 'test', initialHeight: 1, daStartHeight: 1 },
    settings: { config, daDelayMs: 10, daStartHeight: 0 },
  } as unknown as Node
  const [inclusion, work] = [new DaInclusion(node), new AbortController()]
  onTestFinished(() => work.abort())
  return {
    ...{ store, said, dir, inclusion, stop: () => work.abort() },
    follow: () => inclusion.read(work.signal),
    lead: () => new DaSubmitter(node, inclusion).run(work.signal),
    counts: (name: string, value: number) => expect.poll(() => store.counter(name)).toBe(value),
  }
}

/** A leader that ends between its headers and their data. */
async function headersOnly(da: Awaited<ReturnType<typeof slowDa>>) {
  await da.set({ dataLateMs: 600_000 })
  const leader = nodeAt(da)
  const leading = leader.lead()
  await leader.counts(headersKey, 3)
  await expect.poll(da.inFlight).toMatchObject([{ item: 'data', heights: [2] }])
  leader.stop()
  await leading
  await da.set({ dataLateMs: 0 })
  return leader
}

test('a header twice before its data stops a follower, until data and header come again', async () => {
  const da = await slowDa()
  await headersOnly(da)
  const again = async (daHeight: number) => {
    const blobs = await da.call('blob.GetAll', daHeight, namespaces)
    await da.call('blob.Submit', blobs.kind === 'ok' ? blobs.value : expect.fail(), {})
  }
  await again(2)
  const [next, follower] = [nodeAt(da), nodeAt(da)]
  next.store.setCounters([[headersKey, 3]])
  void next.lead()
  void follower.follow()
  await expect.poll(() => follower.store.daMarks.daHeightOf('data', 2)).toBe(4)
  expect([follower.store.counter('d'), twiceBeforeData(await da.landed())]).toEqual([1, [2]])
  await again(4)
  await again(2)
  await follower.counts('d', 3)
})

test("a follower counts another chain's blocks, but only at heights that its store has", async () => {
  const da = await slowDa()
  const { follow, counts, store } = nodeAt(da)
  await da.other(1, 4)
  void follow()
  await counts('d', 3)
  for (const _ of [4, 5])
    store.append(signBlock({ chainId: 'test', parent: store.head, timeNs: 1n, transactions: [] }, key), '')
  await da.other(5, 5)
  await expect.poll(() => store.daMarks.daHeightOf('header', 5)).toBeDefined()
  expect(store.counter('d')).toBe(3)
})

test("another chain's header that waits for its data removes the mark of the chain's own", async () => {
  const da = await slowDa()
  await da.other(3, 3, ['header'])
  const [leader, follower] = [nodeAt(da), nodeAt(da)]
  void leader.lead()
  await leader.counts('d', 3)
  await da.other(3, 3, ['data'])
  void follower.follow()
  await expect.poll(() => follower.store.daMarks.daHeightOf('data', 3)).toBeDefined()
  expect(follower.store.counter('d')).toBe(2)
})

test("v1.6.0 counts its own blobs in any order and number, and no other chain's", async () => {
  const da = await slowDa()
  const follower = nodeAt(da, scratch(), today)
  await da.other(1, 3)
  await headersOnly(da)
  const blobs = await da.call('blob.GetAll', 4, namespaces)
  await da.call('blob.Submit', blobs.kind === 'ok' ? blobs.value : expect.fail(), {})
  void follower.follow()
  await expect.poll(() => follower.store.daMarks.daHeightOf('header', 3)).toBe(5)
  expect(follower.store.counter('d')).toBe(1)
  const next = nodeAt(da)
  next.store.setCounters([[headersKey, 3]])
  void next.lead()
  await follower.counts('d', 3)
})

test('v1.6.0 never submits the blocks that an older release has included wrongly', async () => {
  const da = await slowDa()
  const old = nodeAt(da)
  await da.other(1, 2)
  const following = old.follow()
  await old.counts('d', 2)
  old.stop()
  await following
  old.store.close()
  const upgraded = nodeAt(da, old.dir, today)
  const before = (await da.landed()).length
  void upgraded.lead()
  await upgraded.counts('d', 3)
  expect((await da.landed()).slice(before)).toMatchObject([{ item: 'header', heights: [3] }])
})

test('a leader that had not read DA includes nothing, until it follows', async () => {
  const da = await slowDa()
  const next = nodeAt(da)
  const following = next.follow()
  next.inclusion.stopReading()
  await following
  await headersOnly(da)
  next.store.setCounters([[headersKey, 3]])
  void next.lead()
  await next.counts(dataKey, 3)
  expect(next.store.counter('d')).toBeUndefined()
  void next.follow()
  await next.counts('d', 3)
  expect(twiceBeforeData(await da.landed())).toEqual([])
})

test.each([
  ['close', 3],
  ['abandon', 1],
] as const)('only a clean stop saves the marks: %s', async (end, included) => {
  const da = await slowDa()
  const { store, dir } = await headersOnly(da)
  store[end]()
  const restarted = nodeAt(da, dir)
  void restarted.lead()
  await restarted.counts(dataKey, 3)
  expect(restarted.store.counter('d')).toBe(included)
})

test('while connections are reset only empty data counts as submitted, and afterwards all goes on', async () => {
  const da = await slowDa()
  const reset = (socket: Socket) => socket.resetAndDestroy()
  da.server.on('connection', reset)
  const [leader, follower] = [nodeAt(da), nodeAt(da)]
  void leader.lead()
  void follower.follow()
  await expect.poll(() => leader.said).toContain('DA layer submission failed')
  await expect.poll(() => follower.said).toContain('catchup error, backing off')
  expect([leader.store.counter(headersKey), leader.store.counter(dataKey)]).toEqual([undefined, 1])
  da.server.off('connection', reset)
  await leader.counts('d', 3)
  await follower.counts('d', 3)
})

test('a subscriber hears of new blobs, where DA takes WebSockets', async () => {
  const [da, work] = [await slowDa(), new AbortController()]
  onTestFinished(() => work.abort())
  let heard = 0
  for (const hasWebSockets of [false, true]) {
    await da.set({ hasWebSockets })
    expect(await subscribe(da.route, [namespaceHexOf('headers')], () => heard++, work.signal)).toBe(
      hasWebSockets,
    )
  }
  await headersOnly(da)
  await expect.poll(() => heard).toBe(1)
})

test('a header that comes before its data stops a subscriber, but no node that polls or catches up', async () => {
  const da = await slowDa()
  await da.set({ hasWebSockets: true })
  const polling = nodeAt({ route: { ...da.route, daAddress: da.route.daAddress.replace('//', '//poll@') } })
  const [leader, subscriber, late] = [nodeAt(da), nodeAt(da), nodeAt(da)]
  for (const follower of [polling, subscriber]) void follower.follow()
  await expect.poll(() => subscriber.said).toContain('starting follow loop')
  void leader.lead()
  await subscriber.counts('d', 3)
  await da.set({ dataLateMs: 200 })
  for (const { store } of [polling, subscriber, late, leader])
    store.append(
      signBlock({ chainId: 'test', parent: store.head, timeNs: 1n, transactions: ['AQ=='] }, key),
      '',
    )
  await polling.counts('d', 4)
  await expect.poll(() => subscriber.store.daMarks.daHeightOf('data', 4)).toBeDefined()
  expect(subscriber.store.counter('d')).toBe(3)
  void late.follow()
  await late.counts('d', 4)
})

test('with a user name in the address a follower polls, and sends Basic auth unless it has a token', async () => {
  const da = await slowDa()
  await da.set({ hasWebSockets: true })
  await headersOnly(da)
  const sent = new Set<string | undefined>()
  da.server.on('request', ({ url, headers }) => url === '/' && sent.add(headers.authorization))
  da.server.on('upgrade', () => sent.add('a WebSocket'))
  const daAddress = da.route.daAddress.replace('//', '//poll@')
  for (const daAuthToken of [undefined, new Secret('token')]) {
    const follower = nodeAt({ route: { ...da.route, daAddress, daAuthToken } })
    void follower.follow()
    await follower.counts('d', 1)
    expect(follower.said).toEqual(['starting poll loop'])
  }
  expect([...sent]).toEqual([`Basic ${btoa('poll:')}`, 'Bearer token'])
})

test('the slow DA lags, and limits its rate', async () => {
  const da = await slowDa()
  await headersOnly(da)
  await da.set({ frozenAt: 1 })
  expect(await da.call('header.LocalHead')).toMatchObject({ value: { height: '1' } })
  expect(await da.call('header.NetworkHead')).toMatchObject({ value: { height: '2' } })
  expect(isSyncing(await da.call('blob.GetAll', 2, namespaces))).toBe(true)
  await da.set({ isNetworkFrozen: true })
  expect(await da.call('header.NetworkHead')).toMatchObject({ value: { height: '1' } })
  await da.set({ perSecondMax: 1 })
  await expect.poll(() => da.call('header.LocalHead')).toMatchObject({ kind: 'refused', status: 429 })
})

test('a follower of a fast lab has read a submission before its next poll', async () => {
  const da = await slowDa()
  await da.set({ hasWebSockets: true })
  const daAddress = da.route.daAddress.replace('//', '//poll@')
  const route = { ...da.route, daAddress, daBlockTimeMs: 6_000_000 }
  const isSubscribed = once(da.server, 'upgrade')
  const follower = nodeAt({ route }, scratch(), { EVHA_STANDIN_SPEED: '10' })
  const following = follower.follow()
  await isSubscribed
  const leader = nodeAt(da)
  const leading = leader.lead()
  // DA may take the first blobs before it has registered the subscription, so more blocks follow.
  const includedAfterNextBlock = () => {
    const parent = leader.store.head
    leader.store.append(signBlock({ chainId: 'test', parent, timeNs: 1n, transactions: [] }, key), '')
    return follower.store.counter('d')
  }
  await expect.poll(includedAfterNextBlock).toBe(3)
  for (const node of [follower, leader]) node.stop()
  await Promise.all([following, leading])
})
