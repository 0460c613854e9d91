// The wallets' proxy in the real HAProxy, before clients whose blocks and faults the test chooses.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { holdVariable, single } from '../../src/traffic/proxy-config.ts'
import { haproxy, host, proxyFor, served } from './real-proxy.ts'

const refusal = (id: number) => ({ id, error: { message: 'nonce too low' } })
/** The clients have the transaction 0x01, and another one with the nonce of 0x02. */
const fixedAnswers = [
  [/web3_sha3.*0x01/, '{"result":"0xf1"}'],
  [/web3_sha3/, '{"result":"0xf2"}'],
  [/ByHash.*0xf1/, '{"result":{}}'],
  [/ByHash/, '{"result":null}'],
  [/0x01.*0x02/, JSON.stringify([refusal(2), refusal(1)])],
] as const

async function member(name: string) {
  const state = {
    name,
    blocks: ['0xa0', '0xa1'],
    role: 'follower',
    hangs: false,
    calls: 0,
    stored: 1,
    hasFunds: false,
    pool: [] as string[],
    admits: Promise.resolve() as Promise<unknown>,
  }
  const client = createServer(async (request, response) => {
    const body = await text(request)
    if (body.includes('0xcafe')) {
      await state.admits
      state.pool.push(...JSON.parse(body).flatMap(({ params }: { params: string[] }) => params))
      return void response.end(
        JSON.stringify([
          { id: 0, result: '0xf3' },
          state.hasFunds ? { id: 1, result: '0xf4' } : { id: 1, error: { message: 'no funds' } },
        ]),
      )
    }
    const [, fixed] = fixedAnswers.find(([pattern]) => pattern.test(body)) ?? []
    if (fixed !== undefined) return void response.end(fixed)
    const tag = /eth_getBlockByNumber","params":\["(\w+)/.exec(body)?.[1]
    const { blocks } = state
    if (state.hangs) return
    if (tag === undefined) {
      state.calls++
      return void response.end(`${name} ${blocks.at(-1)}`)
    }
    const at = tag === 'latest' ? blocks.length - 1 : Number(tag)
    const result = { number: `0x${at.toString(16)}`, hash: blocks[at], parentHash: blocks[at - 1] ?? '0x0' }
    // One client answers in chunks.
    if (name === 'b') response.write(' ')
    response.end(JSON.stringify({ result }))
  })
  new WebSocketServer({ server: client }).on('connection', (socket) =>
    socket.on('error', () => undefined).send(name),
  )
  const node = createServer((_, response) =>
    state.role === 'down'
      ? response.destroy()
      : response.end(
          state.role === 'single'
            ? `{"lastBlockHeight":"${state.stored}"}`
            : `{"is_leader":${state.role === 'leader'}}`,
        ),
  )
  return Object.assign(state, { application: await served(client), rpc: await served(node) })
}

async function cluster() {
  const all = await Promise.all([member('a'), member('b'), member('c')])
  const proxy = await proxyFor([{ ...all[0], name: single }, ...all], { forWallets: true })
  await proxy()
  const ask = async (body = '{"method":"eth_getTransactionReceipt"}') =>
    (await fetch(`http://${host}:${proxy.port}`, { method: 'POST', body })).text()
  const first = await ask()
  const home = all.find(({ name }) => first.startsWith(`${name} `)) ?? expect.fail(first)
  const [second, third] = all.filter((one) => one !== home) as [typeof home, typeof home]
  return { all, proxy, ask, home, second, third }
}

const early = (answer: Promise<string>) => Promise.race([answer, sleep(200, 'waits')])

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('an answer waits until a second client has its block, or the block has a child', async () => {
    const { ask, home, second, third } = await cluster()
    home.blocks.push('0xa2')
    const answer = ask()
    expect(await early(answer)).toBe('waits')
    second.blocks.push('0xa2')
    expect(await answer).toBe(`${home.name} 0xa2`)
    second.hangs = true
    third.hangs = true
    home.blocks.push('0xa3')
    const before = home.calls
    const next = ask()
    await expect.poll(() => home.calls).toBeGreaterThan(before)
    expect(await early(next)).toBe('waits')
    home.blocks.push('0xa4')
    expect(await next).toBe(`${home.name} 0xa3`)
  })

  test('a block that stays uncommitted, or is replaced, reaches no wallet', async () => {
    const { all, ask, home } = await cluster()
    home.blocks.push('0xbad')
    const answer = ask()
    expect(await early(answer)).toBe('waits')
    for (const one of all) one.blocks = ['0xa0', '0xa1', '0xa2', '0xa3', '0xa4']
    expect(await answer).toMatch(/ 0xa4$/)
    all.find(({ name }) => name === home.name)?.blocks.push('0xbad')
    expect(await ask()).toMatch(/ 0xa4$/)
  })

  test('only a call that just sends a transaction is answered at once', async () => {
    const { ask, home } = await cluster()
    home.blocks.push('0xbad')
    const send = `{"jsonrpc":"2.0","id":1,"method":"eth_sendRawTransaction","params":["0x${'ab'.repeat(40_000)}"]}`
    const [alone, ...others] = await Promise.all(
      [send, `[${send},{"method":"x"}]`, send.replace('Transaction', 'TransactionSync')].map(ask),
    )
    expect(alone).toBe(`${home.name} 0xbad`)
    expect(others.map((one) => one.slice(2))).toEqual(['0xa1', '0xa1'])
  })

  test('a wallet keeps its client through elections and a reload, and never goes back in time', async () => {
    const { all, ask, proxy, home, second, third } = await cluster()
    for (const role of ['leader', 'down']) {
      for (const one of all) one.role = one === home ? role : 'down'
      await sleep(600)
      expect(await ask()).toBe(`${home.name} 0xa1`)
    }
    await proxy.reload()
    for (const one of [home, third]) one.blocks.push('0xa2')
    await expect.poll(() => ask(), { timeout: 20_000 }).toMatch(/0xa2/)
    const used = (await ask()).startsWith(home.name) ? home : third
    second.role = 'follower'
    await text(
      connect(proxy.socket).end(`experimental-mode on; set var ${holdVariable(used.name)} date(0,ms)\n`),
    )
    await sleep(600)
    expect(await ask()).toBe(`${(used === home ? third : home).name} 0xa2`)
  })

  test('a call to a client that hangs is answered by another one', async () => {
    const { ask, home } = await cluster()
    home.hangs = true
    expect(await ask()).toMatch(new RegExp(`^[^${home.name}] 0xa1$`))
  })

  test('a transaction that is sent again gets its hash, and no other one does', async () => {
    const { ask } = await cluster()
    const sends = [1, 2].map((id) => ({ method: 'eth_sendRawTransaction', params: [`0x0${id}`], id }))
    expect(JSON.parse(await ask(JSON.stringify(sends)))).toEqual([
      refusal(2),
      { jsonrpc: '2.0', id: 1, result: '0xf1' },
    ])
  })

  test('a wallet gets its hash when a second client has the transaction; a refused one goes to no other', async () => {
    const { ask, home, second, third } = await cluster()
    const gate = new EventTarget()
    second.admits = once(gate, 'second')
    third.admits = once(gate, 'third')
    const sends = ['0xcafe', '0xdead'].map((raw, id) => ({
      method: 'eth_sendRawTransaction',
      params: [raw],
      id,
    }))
    const answer = ask(JSON.stringify(sends))
    expect(await early(answer)).toBe('waits')
    gate.dispatchEvent(new Event('second'))
    expect(await answer).toContain('0xf3')
    expect([home.pool, second.pool]).toEqual([['0xcafe', '0xdead'], ['0xcafe']])
    gate.dispatchEvent(new Event('third'))
    await expect.poll(() => third.pool).toEqual(['0xcafe'])

    // The second client takes one of two transactions, so the other needs the third.
    home.hasFunds = true
    third.admits = once(gate, 'third')
    const both = ask(JSON.stringify(sends))
    await expect.poll(() => second.pool, { interval: 20 }).toContain('0xdead')
    expect(await early(both)).toBe('waits')
    gate.dispatchEvent(new Event('third'))
    expect(await both).toContain('0xf4')
  })

  test('no admin call reaches a client, however it is written', async () => {
    const { ask, home } = await cluster()
    const { calls } = home
    for (const body of [
      '"admin_removePeer"',
      '"\\u0061dmin_removePeer"',
      '"debug_setHead"',
      `${' '.repeat(400_000)}"admin_peers"`,
    ])
      expect(await ask(`{"method":${body}}`).catch(() => '413')).toMatch(/403|413/)
    expect(home.calls).toBe(calls)
  })

  test("the single sequencer's store counts in place of a second client", async () => {
    const { all, ask } = await cluster()
    all[0].role = 'single'
    all[0].blocks.push('0xa2')
    all[0].stored = 2
    await expect.poll(() => ask(), { timeout: 20_000 }).toBe('a 0xa2')
    all[0].blocks.push('0xa3')
    const answer = ask()
    expect(await early(answer)).toBe('waits')
    all[0].stored = 3
    expect(await answer).toBe('a 0xa3')
  })

  test('a WebSocket goes to a follower, and is closed when that is elected', async () => {
    const { all, proxy } = await cluster()
    const open = async () => {
      const socket = new WebSocket(`ws://${host}:${proxy.port}`)
      onTestFinished(() => socket.terminate())
      return { socket, name: String((await once(socket, 'message'))[0]) }
    }
    const first = await open()
    for (const one of all) if (one.name === first.name) one.role = 'leader'
    await once(first.socket, 'close')
    expect((await open()).name).not.toBe(first.name)
  })
})
