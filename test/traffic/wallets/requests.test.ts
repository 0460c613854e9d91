// Transactions, batches, large requests and refused methods.

import { existsSync } from 'node:fs'
import { Readable } from 'node:stream'
import { describe, expect, test } from 'vitest'
import { haproxy } from '../proxy-files.ts'
import { type Answer, call, cluster, early, gate, hashOf, send, soon, times, who } from './members.ts'

const sync = (raw: string, ...waitMs: number[]) => call('eth_sendRawTransactionSync', raw, ...waitMs)
const outcomes = (answers: readonly Answer[]) =>
  answers.map(({ id, result, error }) => [id, result ?? error?.message])
const padding = 'ab'.repeat(131_072)

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('each transaction gets its own hash or its own error, whatever the ids are', async () => {
    const { all, ask } = await cluster()
    for (const one of all) {
      one.pool.add('0x01')
      one.mined.set(hashOf('0x03'), 1)
    }
    const odd = 'a"},{\\'
    const batch = [
      send('0x02', 5),
      send('0x01', 5),
      { ...call('eth_blockNumber'), id: 5 },
      { method: 'eth_blockNumber' },
      send('0xdead', 5),
      send('0x03', odd),
      send('0x04', null),
      { ...who, method: 'eth_getLogs', params: [40_000] },
    ]
    expect(outcomes(await ask(batch))).toEqual([
      [5, 'nonce too low'],
      [5, hashOf('0x01')],
      [5, '0x1'],
      [5, 'no funds'],
      [odd, hashOf('0x03')],
      [null, hashOf('0x04')],
      [1, 'x'.repeat(40_000)],
    ])
    expect(await ask(send('0x04', null))).toEqual({ jsonrpc: '2.0', id: null, result: hashOf('0x04') })
    expect(outcomes(await ask([{ method: 'eth_blockNumber' }, send('0x05')]))).toEqual([[1, hashOf('0x05')]])
  })

  test('a wallet gets its hash when a second client has the transaction; a refused one goes to no other', async () => {
    const { all, a, b, c, ask, result, readers } = await cluster()
    c.role = 'down'
    await readers('b')
    const [second, third] = [gate(), gate()]
    ;[a.admits, c.admits] = [second.opened, third.opened]
    a.poor.add('0xbeef')
    const [one, both] = [
      ask<Answer[]>([send('0xcafe'), send('0xdead', 2)]),
      ask([send('0xf00d'), send('0xbeef', 2)]),
    ]
    expect(await early(one)).toBe('waits')
    second.open()
    expect(outcomes(await one)).toEqual([
      [1, hashOf('0xcafe')],
      [2, 'no funds'],
    ])
    expect(await early(both)).toBe('waits')
    third.open()
    await both
    expect(all.map((each) => each.count('eth_sendRawTransaction'))).toEqual([3, 4, 3])

    c.role = 'follower'
    await readers('b', 'c')
    for (let k = 1; k <= 10; k++) {
      await result(send(`0xee${k}`))
      expect([b.pool.size, c.pool.size]).toEqual([3 + k, 3 + k])
    }
  })

  test('a batch of 500 transactions, and one of 128 KiB, reach every client', async () => {
    const { all, ask, result } = await cluster()
    const raws = times(500, (k) => `0x${'cd'.repeat(100)}${k}`)
    expect(outcomes(await ask(raws.map((raw, k) => send(raw, k))))).toEqual(
      raws.map((raw, k) => [k, hashOf(raw)]),
    )
    expect(await result(send(`0x${padding}`))).toBe(hashOf(`0x${padding}`))
    await expect.poll(() => all.map(({ pool }) => pool.size), soon).toEqual([501, 501, 501])
  })

  test('eth_sendRawTransactionSync waits in the proxy for a committed receipt, and takes no place in a client', async () => {
    const { all, a, ask } = await cluster()
    const raws = times(200, (k) => `0xee${k}`)
    const answers = raws.map((raw) => ask(sync(raw)))
    await expect.poll(() => all.map(({ pool }) => pool.size), soon).toEqual([200, 200, 200])
    expect(await ask(sync('0xdead'))).toMatchObject({ error: { message: 'no funds' } })
    expect(await ask(sync('0x01', 50))).toMatchObject({ error: { code: 4, data: hashOf('0x01') } })
    for (const one of all) for (const raw of raws) one.mined.set(hashOf(raw), 2)
    a.blocks.push('0xa2')
    expect(await early(Promise.any(answers))).toBe('waits')
    for (const one of all) one.blocks = a.blocks
    expect(await Promise.all(answers)).toMatchObject(
      raws.map((raw) => ({ result: { transactionHash: hashOf(raw) } })),
    )
    expect(await ask(sync('0xee1'))).toMatchObject({ result: { blockNumber: '0x2' } })
    const asked = all.flatMap((one) => one.asked)
    expect(asked).not.toContain('eth_sendRawTransactionSync')
    expect(asked.filter((method) => method === 'eth_getTransactionReceipt').length).toBeLessThan(
      3 * raws.length,
    )
  })

  test('no private method reaches a client, however it is written', async () => {
    const { all, post } = await cluster()
    const methods = [
      'admin_removePeer',
      '\\u0061dmin_removePeer',
      'debug_setHead',
      'txpoolExt_getTxs',
      'txpool\\u0045xt_getTxs',
      'evolve_getNextProposer',
    ]
    for (const before of [0, 28_700, 31_500, 32_700, 200_000])
      for (const method of methods) {
        const refused = await post(`{"id":3,${' '.repeat(before)}"method":"${method}"}`, {
          headers: { 'x-evha-relayed': 'send' },
        })
        expect(
          [refused.status, refused.headers.get('access-control-allow-origin'), await refused.json()],
          `${method} after ${before}`,
        ).toMatchObject([403, '*', { error: { code: -32_601 } }])
      }
    const tooLarge = `${' '.repeat(310_000)}{"id":3,"method":"admin_peers"}`
    for (const body of [tooLarge, Readable.from([tooLarge])])
      expect(
        await post('', { body, duplex: 'half' } as RequestInit).then(
          ({ status }) => status,
          () => 413,
        ),
      ).toBe(413)
    expect(all.flatMap(({ asked }) => asked)).toEqual([])
  })

  test('large answers, large and chunked requests, gzip and a preflight pass', async () => {
    const { b, c, url, post, result } = await cluster()
    const browser = { origin: 'https://app.example', 'accept-encoding': 'gzip' }
    for (const [size, more] of [
      [100_000_000, []],
      [3_000_000, [padding]],
    ] as const) {
      const large = await post(call('eth_getLogs', size, ...more), {
        headers: { 'accept-encoding': 'identity' },
      })
      let bytes = 0
      for await (const piece of large.body ?? []) bytes += piece.length
      expect(bytes).toBeGreaterThan(size)
      const body = Readable.from(JSON.stringify(call('eth_getLogs', 3, ...more)).match(/.{1,999}/g) ?? [])
      const packed = await post('', { body, duplex: 'half', headers: browser } as RequestInit)
      expect([
        packed.headers.get('content-encoding'),
        packed.headers.get('access-control-allow-origin'),
        await packed.json(),
      ]).toMatchObject(['gzip', browser.origin, { result: 'xxx' }])
    }
    for (const answer of [
      await fetch(url, { method: 'OPTIONS', headers: browser }),
      await post(send('0x01'), { headers: browser }),
    ])
      expect([answer.status, answer.headers.get('access-control-allow-origin')]).toEqual([
        200,
        browser.origin,
      ])
    // HAProxy cannot repeat a large request by itself.
    b.limit = c.limit = 0
    b.role = c.role = 'down'
    expect(await result(send(`0x${padding}`))).toBe(hashOf(`0x${padding}`))
  })
})
