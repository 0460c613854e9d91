// The tags `finalized` and `safe` stand for the last block on DA, and no client is asked for its own.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { request } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { haproxy } from '../proxy-files.ts'
import { type Answer, call, cluster, early, hashOf, send, soon, times, who } from './members.ts'

const finalBlock = call('eth_getBlockByNumber', 'finalized', false)
const chainOf = (length: number) => times(length, (k) => `0xa${k}`)
const unknown = { code: -32_002, message: expect.stringContaining('the finalized block is unknown') }
const refused = { code: -32_602, message: expect.stringContaining('send its number') }

async function clusterAt(head: number) {
  const made = await cluster()
  for (const one of made.all) one.blocks = chainOf(head + 1)
  const final = async () =>
    Number(((await made.result(finalBlock)) as { number: string } | undefined)?.number)
  return { ...made, final }
}

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('the finalized block is the highest that a member knows to be on DA, and unknown before the first', async () => {
    const { a, b, c, ask, final, proxy, readers } = await clusterAt(70_000)
    expect(await ask([finalBlock, who, { ...who, id: 'safe' }])).toMatchObject([
      { error: unknown },
      { result: expect.any(String) },
      { id: 'safe', result: expect.any(String) },
    ])
    ;[a.onDa, b.onDa, c.onDa] = [66_047, 255, 3]
    await expect.poll(final, soon).toBe(66_047)
    await proxy.reload()
    expect(await final()).toBe(66_047)
    // Its blocks stay on DA when a member is lost.
    ;[a.role, a.state, b.role] = ['down', 'dead', 'leader']
    await readers('c')
    expect(await final()).toBe(66_047)
    c.onDa = 66_048
    await expect.poll(final, soon).toBe(66_048)
    // A rollback keeps all blocks, whatever the single sequencer knows of DA.
    ;[a.role, a.state, a.stored, a.onDa] = ['single', 'up', 70_000, 500]
    await readers('a')
    await expect.poll(() => a.includedAsked, soon).toBeGreaterThan(a.includedAsked + 1)
    expect(await final()).toBe(66_048)
    // On a store that was taken back only the single sequencer counts.
    a.stored = 600
    await expect.poll(final, soon).toBe(500)
    ;[a.stored, a.onDa] = [400, null]
    await expect.poll(() => ask(finalBlock), soon).toMatchObject({ error: unknown })
  })

  test("another chain's blobs neither raise the finalized block nor hold it back", async () => {
    const { a, b, c, final, proxy, readers } = await clusterAt(800)
    a.onDa = 667
    // DA still takes this chain's headers, and the followers count the data of the other chain.
    b.counters = { submitted: 700, submittedData: 667, included: 763 }
    // The count of data passes empty blocks without DA.
    c.counters = { submitted: 660, submittedData: 790, included: 763 }
    await proxy.reload()
    await expect.poll(final, soon).toBe(667)
    ;[a.role, a.state, b.role] = ['down', 'dead', 'leader']
    await readers('c')
    await proxy.reload()
    expect(await final()).toBe(667)
    // A foreign header has removed the mark of block 764 on both.
    b.counters = { submitted: 780, submittedData: 775, included: 763 }
    await expect.poll(final, soon).toBe(775)
    // A single sequencer continues on a store that was taken back.
    ;[a.role, a.state, a.stored] = ['single', 'up', 700]
    a.counters = { submitted: 667, submittedData: 667, included: 650 }
    await expect.poll(final, soon).toBe(650)
    a.counters = { submitted: 667, submittedData: 667, included: 763 }
    await expect.poll(final, soon).toBe(667)
  })

  test('head and finalized stay at a shown block that DA has, when its only client is silent, and in a new process', async () => {
    // The proxy waits this long for a silent client before it forgets a block that only that one had.
    const edit = (lua: string) => lua.replace('silenceMaxMs = 15000', 'silenceMaxMs = 1000')
    const { a, b, c, result, proxy } = await cluster({ edit })
    a.blocks = chainOf(4)
    a.onDa = 2
    await expect.poll(() => result(finalBlock), soon).toMatchObject({ number: '0x2' })
    ;[a.state, a.role] = ['dead', 'down']
    const heights = () =>
      Promise.all([result(call('eth_blockNumber')), result(call('eth_getBalance', '0x01', 'finalized'))])
    const waiting = [heights()]
    await sleep(2_500)
    waiting.push(heights())
    await proxy.reload()
    waiting.push(heights())
    await sleep(1_000)
    for (const one of [b, c]) one.blocks = chainOf(3)
    expect(await Promise.all(waiting)).toEqual(times(3, () => ['0x2', '0x2']))
  })

  test('a client that lacks the included block is not asked for it', async () => {
    const { a, b, c, result, hold } = await cluster()
    // In its first four seconds the proxy lets no client lag at all.
    await sleep(4_200)
    a.onDa = 2
    for (const one of [a, b]) one.blocks.push('0xa2')
    // A read would show the block, so the proxy's next questions tell that it knows both heights.
    const asked = () => [a.includedAsked, a.bodies.length, b.bodies.length]
    const before = asked()
    await expect.poll(() => asked().every((now, k) => now > (before[k] ?? 0) + 1), soon).toBe(true)
    await Promise.all([hold(a), hold(b)])
    const answer = result(finalBlock)
    expect(await early(answer)).toBe('waits')
    c.blocks.push('0xa2')
    expect(await answer).toMatchObject({ hash: '0xa2' })
  })

  test('a tag in the place of a block is replaced, however it is written; elsewhere it is data or an error', async () => {
    const { all, a, ask, post, final } = await clusterAt(30)
    a.onDa = 17
    await expect.poll(final, soon).toBe(17)
    const bodies = () => all.flatMap((one) => one.bodies.splice(0))
    /** The parameters with which the call reaches a client. */
    const passed = async (body: unknown) => {
      bodies()
      await ask(body)
      return bodies().flatMap((one) => (/"id": ?7/.test(one) ? JSON.parse(one).params : []))
    }
    const data = { note: 'safe', safe: ['finalized'], code: 'say "safe' }
    const padding = 'ab'.repeat(40_000)
    for (const [method, params] of [
      ['eth_getBalance', (tag) => ['0x01', tag]],
      ['eth_getStorageAt', (tag) => ['0x01', 'safe', { blockNumber: tag }]],
      ['eth_getMultiProof', (tag) => [[['0x01', []]], tag]],
      ['eth_getBlockAccessList', (tag) => [tag]],
      ['eth_getLogs', (tag) => [{ fromBlock: tag, toBlock: tag }]],
      ['eth_call', (tag) => [data, tag, data]],
      ['eth_call', (tag) => [{ padding }, tag]],
      ['eth_call', () => [data]],
      ['debug_traceTransaction', () => ['0x01', data]],
      ['other_method', () => [{ safe: true, code: 'say "safe' }]],
    ] satisfies [string, (tag: string) => unknown[]][])
      for (const tag of ['finalized', 'safe', 'FinaliZED', '\\u0073af\\u0045']) {
        const body = JSON.stringify({ ...call(method, ...params('TAG')), id: 7 }, null, 1)
        expect(await passed(body.replaceAll('TAG', tag)), `${method} at ${tag}`).toEqual(params('0x11'))
      }
    const named = { ...call('eth_getCode'), id: 7, params: { address: '0x01', block_number: 'safe' } }
    expect(await passed(named)).toEqual([{ address: '0x01', block_number: '0x11' }])
    expect(
      await passed('{"id":7,"method":"eth_getCode","params":["0x01","safe"],"params":["0x02"]}'),
    ).toEqual(['0x02'])

    const others = [
      call('eth_newFilter', { toBlock: 'finalized' }),
      call('eth_callBundle', { stateBlockNumber: 'SAFE' }),
      { ...named, params: { at: 'safe' } },
      ['2.0', 1, 'eth_getBlockByNumber', ['finalized', false]],
    ]
    const batch = [
      finalBlock,
      ...others,
      { ...send('0x01'), id: 'safe' },
      call('eth_getBalance', '0x01', 'safe'),
    ]
    expect(await ask<Answer[]>(batch)).toMatchObject([
      { result: { number: '0x11' } },
      ...others.map(() => ({ error: refused })),
      { id: 'safe', result: hashOf('0x01') },
      { result: '0x11' },
    ])
    const alone = await post(others[0])
    expect([alone.headers.get('access-control-allow-origin'), await alone.json()]).toMatchObject([
      '*',
      { id: 1, error: refused },
    ])
    expect(bodies().filter((one) => /safe|finalized/i.test(one))).toEqual([])
  })

  test("no WebSocket opens unless the operator has chosen that, because its tags are the client's", async () => {
    const { url } = await clusterAt(5)
    await expect(once(new WebSocket(url.replace('http', 'ws')), 'open')).rejects.toThrow('403')
  })

  test('a call that also asks for another protocol is a call like any other', async () => {
    const { a, url, final } = await clusterAt(5)
    a.onDa = 2
    await expect.poll(final, soon).toBe(2)
    const upgrading = async (body: string) => {
      const asked = request(url, { method: 'POST', headers: { connection: 'upgrade', upgrade: 'other' } })
      return json((await once(asked.end(body), 'response'))[0])
    }
    expect(await upgrading(JSON.stringify(finalBlock))).toMatchObject({ result: { number: '0x2' } })
    expect(await upgrading(JSON.stringify(who))).toMatchObject({ result: expect.stringMatching(/0xa5$/) })
    expect(await upgrading('{"id":7,"method":"\\u0061dmin_peers"}')).toMatchObject({
      error: { code: -32_601 },
    })
  })
})
