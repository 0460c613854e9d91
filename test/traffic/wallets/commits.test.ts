// No wallet sees a block before it is committed, and none loses sight of one.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { haproxy } from '../proxy-files.ts'
import { type Answer, call, cluster, early, gate, hashOf, send, soon, times, trace, who } from './members.ts'

const receipt = (hash: string) => call('eth_getTransactionReceipt', hash)
const from = (address: string) => ({ headers: { 'x-forwarded-for': address } })

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('an answer waits until a second client has its block, or the block has a child; a transaction does not wait', async () => {
    const { a, b, c, hold, result } = await cluster()
    await Promise.all([hold(b), hold(c)])
    a.blocks.push('0xa2')
    const answer = result()
    expect(await early(answer)).toBe('waits')
    expect(await result(send('0x01'))).toMatch(/^0x/)
    b.blocks.push('0xa2')
    expect(await answer).toBe('a 0xa2')
    a.blocks.push('0xa3')
    const next = result()
    await expect.poll(() => a.count(who.method), soon).toBe(2)
    expect(await early(next)).toBe('waits')
    a.blocks.push('0xa4')
    expect(await next).toBe('a 0xa3')
  })

  test('a block that is replaced, or stays uncommitted, reaches no wallet', async () => {
    const { all, b, c, result, readers } = await cluster()
    c.role = 'down'
    await readers('b')
    const slow = gate()
    b.traces = slow.opened
    b.blocks.push('0xbad')
    const answers = [result(), result(trace)]
    await expect.poll(() => b.asked.length, soon).toBe(2)
    expect(await early(Promise.any(answers))).toBe('waits')
    for (const one of all) one.blocks = ['0xa0', '0xa1', '0xa2', '0xa3', '0xa4']
    expect(await answers[0]).toMatch(/ 0xa4$/)
    slow.open()
    expect(await answers[1]).toMatch(/ 0xa4$/)
    b.blocks.push('0xbad')
    expect(await result()).toMatch(/^[ac] 0xa4$/)
  })

  test('an answer below a known head leaves without a sleep', async () => {
    const nap = 'core.msleep(client.napMs)'
    const edit = (lua: string) => {
      expect(lua).toContain(nap)
      return lua.replace(nap, 'core.msleep(60000)')
    }
    const { result } = await cluster({ edit })
    // An answer does sleep when it meets a question that is under way.
    await expect.poll(() => early(result().catch(() => 'ended')), soon).toMatch(/0xa1$/)
  })

  test('an answer that ends during its question for the head holds up nobody, and frees no block', async () => {
    // The first answer that borrows the connection never gives it back.
    const edit = (lua: string) => {
      const borrowed = 'client.loan, client.socket, client.begun = loan, nil, client.begun + 1'
      expect(lua).toContain(borrowed)
      return lua.replace(borrowed, `${borrowed} if not HasEnded then HasEnded = true core.done() end`)
    }
    const { a, b, c, result, readers } = await cluster({ edit })
    c.role = 'down'
    await readers('b')
    for (let k = 0; k < 3; k++)
      await expect.poll(() => early(result().catch(() => 'ended')), soon).toMatch(/0xa1$/)
    await readers('b')
    b.blocks.push('0xa2')
    const answer = result()
    expect(await early(answer)).toBe('waits')
    a.blocks.push('0xa2')
    expect(await answer).toMatch(/ 0xa2$/)
  })

  test('a receipt that one caller got exists for every caller, also after a reload', async () => {
    const { all, a, b, c, ask, result, proxy, hold } = await cluster()
    for (const one of all) one.mined.set('0xf1', 2)
    for (const one of [a, b]) one.blocks.push('0xa2')
    await expect.poll(() => result(receipt('0xf1')), soon).not.toBeNull()
    const askAll = () => Promise.all(times(20, (k) => ask(receipt('0xf1'), from(`192.0.2.${k}`))))
    const answers = await askAll()
    await proxy.reload()
    answers.push(...(await askAll()))
    await hold(b)
    answers.push(...(await askAll()))
    expect(answers.filter((one) => !one.result)).toEqual([])
    expect(c.count('eth_getTransactionReceipt')).toBeLessThan(3)
  })

  test("the single sequencer's store counts in place of a second client", async () => {
    const { a, result } = await cluster()
    a.role = 'single'
    a.blocks.push('0xa2')
    a.stored = 2
    await expect.poll(() => result(), soon).toBe('a 0xa2')
    a.blocks.push('0xa3')
    const answer = result()
    expect(await early(answer)).toBe('waits')
    a.stored = 3
    expect(await answer).toBe('a 0xa3')
  })

  test('the last member answers from its committed blocks, with an uncommitted block and after a rewind', async () => {
    const { all, a, b, c, ask, result, url } = await cluster()
    for (const one of all) one.blocks.push('0xa2')
    for (const [hash, height] of [
      ['0xf1', 1],
      ['0xf2', 2],
      ['0xf3', 3],
    ] as const)
      a.mined.set(hash, height)
    await expect.poll(() => result(), soon).toMatch(/0xa2$/)
    for (const one of [b, c]) one.state = 'dead'
    a.blocks.push('0xbad')
    const reads = [
      call('eth_blockNumber'),
      receipt('0xf2'),
      receipt('0xf3'),
      call('eth_getBlockByNumber', 'latest', false),
      call('eth_getBalance', '0x01', 'latest'),
      call('eth_getBalance', '0x01'),
    ]
    expect((await ask<Answer[]>(reads)).map((one) => one.result)).toMatchObject([
      '0x2',
      { blockNumber: '0x2' },
      null,
      { hash: '0xa2' },
      '0x2',
      '0x2',
    ])
    const uncommitted = result(call('eth_getBlockByNumber', '0x3', false))

    a.blocks = ['0xa0', '0xa1', '0xa2']
    await expect.poll(() => result(call('eth_getFilterChanges')), soon).toBe('a 0xa2')
    expect(await uncommitted).toBeNull()

    a.blocks = ['0xa0', '0xa1']
    await expect
      .poll(() => result(call('eth_getBlockByNumber', '0x0', false)), soon)
      .toMatchObject({ hash: '0xa0' })
    await expect.poll(() => result(call('eth_blockNumber')), soon).toBe('0x2')
    expect((await fetch(`${url}/health`)).status).toBe(200)
    expect(await result(send('0x01'))).toBe(hashOf('0x01'))
    // This client would deny a receipt that a caller has got.
    const asked = a.count('eth_getTransactionReceipt')
    const denied = result(receipt('0xf2'))
    await expect.poll(() => a.count('eth_getTransactionReceipt'), soon).toBeGreaterThan(asked)
    expect(await early(denied)).toBe('waits')
    b.mined.set('0xf2', 2)
    b.state = 'up'
    expect(await denied).toMatchObject({ blockNumber: '0x2' })
  })

  test('a client that shows a longer chain for a while stops neither transactions nor reads', async () => {
    const { a, b, c, result, readers, url } = await cluster()
    b.blocks = [...a.blocks, ...times(500, (k) => `0xbad${k}`)]
    const grows = setInterval(() => b.blocks.push(`0xbad${b.blocks.length}`), 50)
    onTestFinished(() => clearInterval(grows))
    // The proxy believes a block with a child, and shows it.
    await readers('b')
    expect(await result()).toMatch(/^b 0xbad/)
    // The other clients could still make the next block.
    await result(send('0x01'))
    await expect.poll(() => [a.pool.size, c.pool.size], soon).toEqual([1, 1])
    clearInterval(grows)
    b.blocks = [...a.blocks]
    await readers('b', 'c')
    expect(await Promise.all([result(), result(send('0x03'))])).toEqual([
      expect.stringMatching(/0xa1$/),
      hashOf('0x03'),
    ])
    expect((await fetch(`${url}/health`)).status).toBe(200)
  })

  test('a client with another chain gets no call, however long that chain is', async () => {
    const { a, b, result, readers } = await cluster()
    b.blocks = times(500, (k) => `0xbad${k}`)
    await readers('c')
    expect(await Promise.all([result(), result(send('0x01'))])).toEqual(['c 0xa1', hashOf('0x01')])
    expect([b.asked, a.pool.size]).toEqual([[], 1])
    b.blocks = a.blocks
    await readers('b', 'c')
  })

  test('/health fails when only a stale client is left, which gets no transaction', async () => {
    const { a, b, c, post, readers, url } = await cluster()
    const health = async () => (await fetch(`${url}/health`)).status
    // No read has shown these blocks.
    for (const one of [a, b]) one.blocks = times(500, (k) => `0xa${k}`)
    await readers('b')
    expect(await health()).toBe(200)
    for (const one of [a, b]) one.state = 'dead'
    await expect.poll(health, soon).toBe(503)
    const sent = post(send('0x01'))
    expect([await early(sent), c.pool.size]).toEqual(['waits', 0])
    a.state = 'up'
    expect([(await sent).status, await health()]).toEqual([200, 200])
  })

  test('a WebSocket goes to a follower that has room, and is closed when that is elected', async () => {
    const { a, b, c, url, readers } = await cluster({ webSockets: true })
    const open = async () => {
      const socket = new WebSocket(url.replace('http', 'ws'))
      onTestFinished(() => socket.terminate())
      await once(socket, 'open')
      socket.send(JSON.stringify(who))
      return { socket, name: JSON.parse((await once(socket, 'message'))[0]).result }
    }
    c.socketsMax = 1
    const opened = []
    for (let k = 0; k < 5; k++) opened.push(await open())
    expect(opened.map(({ name }) => name).sort()).toEqual(['b', 'b', 'b', 'b', 'c'])
    const closed = opened.flatMap(({ socket, name }) => (name === 'b' ? [once(socket, 'close')] : []))
    ;[a.role, b.role] = ['follower', 'leader']
    await Promise.all([...closed, readers('a', 'c')])
    expect((await open()).name).toBe('a')
  })
})
