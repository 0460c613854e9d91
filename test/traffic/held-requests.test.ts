// A hold never harms: held requests go on at the pace of the blocks, and only to a leader that can make one.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { request } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { portionBytes } from '../../src/traffic/proxy-config.ts'
import { haproxy, type ProxyKind } from './proxy-files.ts'
import { host, proxyFor } from './real-proxy.ts'
import { noSingle, Sequencer } from './sequencer.ts'

const soon = { timeout: 20_000, interval: 20 }
const [kib, mib] = [2 ** 10, 2 ** 20]

/** Sends that many bodies at once, and returns their statuses. */
function post(port: number, count: number, bytes: number, isChunked = false): Promise<number[]> {
  const body = Buffer.alloc(bytes, 'a')
  const headers = isChunked ? { 'transfer-encoding': 'chunked' } : { 'content-length': bytes }
  const one = async () => {
    const [answer] = await once(
      request({ host, port, method: 'POST', headers, agent: false }).end(body),
      'response',
    )
    return answer.resume().statusCode
  }
  return Promise.all(Array.from({ length: count }, one))
}

async function proxyOf(members: readonly Sequencer[], kind: ProxyKind = {}) {
  const targets = [noSingle, ...(await Promise.all(members.map((one) => one.start())))]
  // evha tells the program of no chain that is as fast as these.
  const edit = (lua: string) => lua.replace(', 1000, 1150\n', ', 200, 350\n')
  const proxy = await proxyFor(targets, { ...kind, edit })
  await proxy.listens()
  return proxy
}

/** Returns when the proxy has had some chances to do wrong. */
const looked = (node: Sequencer) => expect.poll(() => node.looks, soon).toBeGreaterThan(node.looks + 4)

async function expectAllInSmallBlocks(node: Sequencer, sent: Promise<number[]>[], most = portionBytes) {
  const statuses = (await Promise.all(sent)).flat()
  expect(statuses).toEqual(statuses.map(() => 200))
  expect(node.taken).toHaveLength(statuses.length)
  const sum = (all: number[]) => all.reduce((a, b) => a + b, 0)
  await expect.poll(() => sum(node.blocks), soon).toBe(sum(node.taken))
  expect(Math.max(...node.blocks)).toBeLessThanOrEqual(most)
}

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('small, large and chunked requests fill no block beyond a portion, with a late block, new requests and a reload', async () => {
    let isLate = false
    const node: Sequencer = new Sequencer('node-1').run(() => node.leads && !isLate)
    const { port, reload } = await proxyOf([node])
    const sent = [post(port, 40, 64 * kib), post(port, 2, 1.5 * mib, true), post(port, 30, 32 * kib, true)]
    await sleep(500)
    sent.push(post(port, 1, 2 * mib))
    node.leads = true
    await expect.poll(() => node.taken.length, soon).toBeGreaterThan(30)
    isLate = true
    sent.push(post(port, 20, 64 * kib))
    await sleep(500)
    await reload()
    await sleep(1_500)
    isLate = false
    await expectAllInSmallBlocks(node, sent, portionBytes + 512 * kib)
  })

  test.runIf(existsSync('/proc/net/if_inet6'))('a leader with an IPv6 address gets requests', async () => {
    const node = new Sequencer('node-1', true).run()
    const proxy = await proxyFor([noSingle, await node.start('::1')])
    await proxy.listens()
    await expect.poll(() => node.looks, soon).toBeGreaterThan(0)
    expect(await post(proxy.port, 1, kib)).toEqual([200])
  })

  test('the ends of chunked bodies that wait in the process before a reload count in the next one', async () => {
    let isLate = true
    const node = new Sequencer('node-1', true).run(() => !isLate)
    const { port, reload } = await proxyOf([node])
    const bodies = Array.from({ length: 2 }, () => request({ host, port, method: 'POST', agent: false }))
    const answers = bodies.map(async (one) => (await once(one, 'response'))[0].resume().statusCode as number)
    for (const one of bodies) one.write(Buffer.alloc(1_000, 'a'))
    await looked(node)
    const sent = [Promise.all(answers), post(port, 6, 600 * kib)]
    await looked(node)
    for (const one of bodies) one.end(Buffer.alloc(1.5 * mib, 'a'))
    await looked(node)
    await reload()
    await looked(node)
    isLate = false
    await expectAllInSmallBlocks(node, sent, portionBytes + 512 * kib)
  })

  test('the ends of chunked bodies wait for their turn, on a lazy chain too', async () => {
    let turns = 0
    const node = new Sequencer('node-1').run((queued) => queued > 0 && ++turns % 5 === 0)
    const { port } = await proxyOf([node], { isLazy: true })
    const sent = post(port, 2, 2.5 * mib, true)
    await sleep(300)
    node.leads = true
    await expectAllInSmallBlocks(node, [sent])
  })

  test('two proxies share a portion, and take turns with requests above their share', async () => {
    let turns = 0
    const node = new Sequencer('node-1').run(() => ++turns % 4 === 0)
    const ports = await Promise.all(
      [0, 1].map(async (place) => (await proxyOf([node], { proxies: 2, place })).port),
    )
    const sent = ports.map((port) => post(port, 40, 64 * kib))
    await sleep(500)
    sent.push(...ports.map((port) => post(port, 1, 2.5 * mib)))
    node.leads = true
    await expectAllInSmallBlocks(node, sent, 2.5 * mib + portionBytes / 2)
  })

  test('a crowd that waits for a block costs the proxy little more than one that waits for a leader', async () => {
    let isLate = false
    const node: Sequencer = new Sequencer('node-1').run(() => node.leads && !isLate)
    const { port, ticks } = await proxyOf([node])
    const sent = post(port, 3_000, 4 * kib)
    const cost = async () => -(await ticks()) + (await sleep(4_000).then(ticks))
    await sleep(1_000)
    const forLeader = await cost()
    node.leads = true
    await expect.poll(() => node.taken.length, soon).toBeGreaterThan(0)
    isLate = true
    const forBlock = await cost()
    isLate = false
    await expectAllInSmallBlocks(node, [sent])
    expect(forBlock).toBeLessThan(5 * forLeader)
  })

  test('on a good day no request waits for a block', async () => {
    const node = new Sequencer('node-1', true).run()
    const { port } = await proxyOf([node])
    await sleep(2_000)
    node.makeBlock = () => undefined
    const sent = [post(port, 4, 2 * mib), post(port, 2, 2 * mib, true)]
    expect((await Promise.all(sent)).flat()).toEqual(Array(6).fill(200))
  })

  test.each([false, true])(
    'no request goes to a leader while its clock is ahead, or behind the last block; lazy: %s',
    async (isLazy) => {
      const all = [new Sequencer('a', true), new Sequencer('b'), new Sequencer('c')] as const
      const [a, b] = all
      // The proxy's own clock is an hour behind all.
      for (const one of all) one.aheadMs = 3_600_000
      a.run()
      const send = await proxyOf(all, { isLazy })
      expect(await send()).toMatchObject({ body: 'taken by a' })
      a.aheadMs += 200_000
      await looked(a)
      const waiting = send()
      await looked(a)
      // The next leader cannot store those blocks at first, and then waits for their time.
      ;[a.leads, b.leads] = [false, true]
      await looked(b)
      ;[b.height, b.lastBlockMs] = [a.height, a.lastBlockMs]
      await looked(b)
      b.makeBlock = () => undefined
      b.height += 1
      await looked(b)
      expect(all.map(({ taken }) => taken.length)).toEqual([1, 0, 0])
      for (const one of all) one.aheadMs = 3_801_000
      b.height += 1
      expect(await waiting).toMatchObject({ body: 'taken by b' })
    },
  )

  test('a leader whose followers have gone gets no request until it has made a block without them', async () => {
    const all = [new Sequencer('a', true), new Sequencer('b'), new Sequencer('c')] as const
    const [a, b, c] = all
    let hasMajority = true
    a.run(() => hasMajority)
    const send = await proxyOf(all)
    expect(await send()).toMatchObject({ body: 'taken by a' })
    ;[hasMajority, b.answers, c.answers] = [false, false, false]
    const isClosed = async () =>
      /^chain,a,.*,MAINT/m.test(await text(connect(send.socket).end('show stat\n')))
    await expect.poll(isClosed, { timeout: 3_000, interval: 20 }).toBe(true)
    const waiting = send()
    hasMajority = true
    expect(await waiting).toMatchObject({ body: 'taken by a' })
  })

  test("a new leader that is ready by the old one's last block gets requests after its own", async () => {
    const node = new Sequencer('a')
    const waiting = (await proxyOf([node]))()
    await expect.poll(() => node.checks, soon).toBeGreaterThan(6)
    node.leads = true
    await looked(node)
    expect(node.taken).toEqual([])
    node.makeBlock()
    expect(await waiting).toMatchObject({ body: 'taken by a' })
  })
})
