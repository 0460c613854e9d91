// Bounds, queues and the choice of a client.

import { existsSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { readProxyStatus } from '../../../src/traffic/proxy-socket.ts'
import { callsAt, callsAtOneClient, lanes } from '../../../src/traffic/wallets/limits.ts'
import { haproxy } from '../proxy-files.ts'
import {
  type Answer,
  call,
  cluster,
  gate,
  hashOf,
  type Member,
  send,
  soon,
  times,
  trace,
  who,
} from './members.ts'

const total = (all: readonly Member[], method: string) => all.reduce((sum, one) => sum + one.count(method), 0)
const filter = call('eth_getFilterChanges', '0x1')

/** Cheaper than `fetch` for a thousand calls. */
function crowdAt(url: string) {
  const agent = new Agent()
  onTestFinished(() => agent.destroy())
  return (body: unknown) =>
    new Promise<{ status: number | undefined; origin: unknown; answer: Answer }>((resolve, reject) =>
      request(url, { method: 'POST', agent }, (response) => {
        const { statusCode: status, headers } = response
        text(response)
          .then((answer) =>
            resolve({ status, origin: headers['access-control-allow-origin'], answer: JSON.parse(answer) }),
          )
          .catch(reject)
      })
        .on('error', reject)
        .end(JSON.stringify(body)),
    )
}

test("all proxies together leave room in a client with reth's default limit", () => {
  expect(Math.max(...times(20, (k) => callsAtOneClient(k + 1)))).toBeLessThan(400)
})

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 120_000 }, () => {
  test('slow calls run once and wait in their own queue; beyond it a browser gets a JSON-RPC error', async () => {
    const { all, url, result, order } = await cluster({ proxies: 2 })
    const slow = gate()
    for (const one of all) one.traces = slow.opened
    const [running, ask] = [callsAt(lanes.slow.calls, 2), crowdAt(url)]
    const answers = times(running + lanes.slow.queue, () => ask(trace))
    const status = async () => readProxyStatus(await order('show stat -1 6 -1'))
    await expect
      .poll(status, soon)
      .toMatchObject({ lanes: { slow: { running, queued: lanes.slow.queue, refused: 0 } } })
    expect(await ask({ ...trace, id: 'mine' })).toMatchObject({
      status: 429,
      origin: '*',
      answer: { id: 'mine', error: { code: -32_005 } },
    })
    expect(await status()).toMatchObject({ lanes: { slow: { refused: 1 } } })
    expect(await Promise.all([result(), result(call('eth_call')), result(send('0x01'))])).toEqual([
      expect.stringMatching(/0xa1$/),
      expect.stringMatching(/0xa1$/),
      hashOf('0x01'),
    ])
    expect(total(all, trace.method)).toBe(running)
    slow.open()
    expect((await Promise.all(answers)).filter((one) => one.status !== 200)).toEqual([])
    expect(total(all, trace.method)).toBe(answers.length)
  })

  test('a full client is busy, not dead: its calls go on, and new ones go elsewhere', async () => {
    const { all, b, c, result, readers } = await cluster()
    const slow = gate()
    for (const one of all) one.traces = slow.opened
    const answers = times(10, () => result(trace))
    await expect.poll(() => total(all, trace.method), soon).toBe(10)
    b.limit = 0
    expect(await Promise.all(times(10, () => result()))).toEqual(times(10, () => 'c 0xa1'))
    await readers('c')
    await sleep(2_500)
    b.limit = 500
    slow.open()
    expect(await Promise.all(answers)).toContain('b 0xa1')
    expect([b.count(trace.method), c.count(trace.method)]).toEqual([5, 5])
  })

  test('a heavy call outlasts the silence of a follower; a client that may have led meanwhile is not believed', async () => {
    const { all, b, c, result, readers } = await cluster()
    const [slow, silence] = [gate(), gate()]
    for (const one of all) one.traces = slow.opened
    const answers = [result(trace), result(trace)]
    await expect.poll(() => total(all, trace.method), soon).toBe(2)
    b.answers = c.answers = silence.opened
    c.role = 'leader'
    await readers('a')
    for (const one of all) one.blocks.push('0xa2')
    silence.open()
    slow.open()
    expect((await Promise.all(answers)).sort()).toEqual([
      expect.stringMatching(/^(a 0xa2|b 0xa1)$/),
      expect.stringMatching(/^b /),
    ])
    expect(total(all, trace.method)).toBe(3)
  })

  test('a stalled question for the head is asked again; an answer whose client then falls silent comes from another', async () => {
    const { b, c, result, readers } = await cluster()
    c.role = 'down'
    await readers('b')
    const [slow, silence] = [gate(), gate()]
    b.traces = slow.opened
    // The proxy ends this call when it takes the client for dead.
    const heavy = result(trace)
    await expect.poll(() => b.count(trace.method), soon).toBe(1)
    const stalls = [gate().opened]
    b.heads = () => stalls.pop()
    expect([await result(), stalls]).toEqual(['b 0xa1', []])

    b.heads = () => silence.opened
    expect(await result()).toMatch(/^[ac] /)
    expect(b.count(who.method)).toBe(2)
    silence.open()
    slow.open()
    expect([await heavy, b.count(trace.method)]).toEqual(['b 0xa1', 1])
  })

  test('a call that ends its client ends no second one; a light call gets another client', async () => {
    const { all, b, c, post, result, readers } = await cluster()
    await result(trace)
    const failed = await post({ ...call('debug_traceCrash'), id: 7 })
    expect([failed.status, await failed.json()]).toMatchObject([502, { id: 7, error: { code: -32_603 } }])
    expect(all.filter(({ state }) => state === 'dead')).toHaveLength(1)
    for (const one of all) one.state = 'up'
    await readers('b', 'c')
    ;[b.state, c.state] = ['hangs', 'dead']
    expect(await Promise.all([result(), result(), result(send('0x01'))])).toEqual([
      'a 0xa1',
      'a 0xa1',
      hashOf('0x01'),
    ])
  })

  test('the followers share the reads of one address, also after restarts and an election', async () => {
    const { all, a, b, c, result, readers, url } = await cluster()
    for (const [one, others] of [
      [b, ['c']],
      [c, ['b']],
    ] as const) {
      one.state = 'dead'
      await readers(...others)
      expect((await fetch(`${url}/health`)).status).toBe(200)
      one.state = 'up'
      await readers('b', 'c')
    }
    ;[a.role, b.role] = ['follower', 'leader']
    await readers('a', 'c')
    for (let k = 0; k < 20; k++) await Promise.all(times(3, () => result()))
    expect(b.asked).toEqual([])
    expect(Math.min(a.asked.length, c.asked.length)).toBeGreaterThan(15)
    for (const one of all) one.state = 'dead'
    await readers()
    expect((await fetch(url)).status).toBe(503)
  })

  test("a wallet's filters stay at their client through an election and other users' cancelled calls", async () => {
    const { all, a, post, result, readers, hold } = await cluster()
    const home = await result(filter)
    const own = all.find(({ name }) => home === `${name} 0xa1`) ?? expect.fail(String(home))
    for (const one of all) one.traces = gate().opened
    for (let k = 1; k <= 10; k++) {
      const user = new AbortController()
      const cancelled = post(trace, {
        signal: user.signal,
        headers: { 'x-forwarded-for': '192.0.2.1' },
      }).catch(() => null)
      await expect.poll(() => total(all, trace.method), soon).toBe(k)
      user.abort()
      await cancelled
      expect(await result(filter)).toBe(home)
    }
    ;[a.role, own.role] = ['follower', 'leader']
    await readers(...all.flatMap((one) => (one === own ? [] : one.name)))
    expect(await result(filter)).toBe(home)
    await hold(own)
    expect(await result(filter)).not.toBe(home)
  })

  test('with more connections than the proxy has files, each gets an answer or a readable error', async () => {
    const { url, result } = await cluster({ filesMax: 512 })
    const ask = crowdAt(url)
    const answers = await Promise.all(times(600, () => ask(who)))
    expect(answers.filter(({ answer }) => !answer.result && answer.error?.code !== -32_005)).toEqual([])
    expect(await result()).toMatch(/0xa1$/)
  })

  test('an error in the program ends none of its tasks', async () => {
    const edit = (lua: string) =>
      lua.replace(
        'local function judge()',
        'local faults = 0\nlocal function judge()\n  faults = faults + 1\n  assert(faults > 12)',
      )
    const { result } = await cluster({ edit })
    expect(await result()).toMatch(/0xa1$/)
  })

  test('a reload loses no call, and its old process ends with the last one', async () => {
    const { all, proxy, result } = await cluster()
    const slow = gate()
    for (const one of all) one.traces = slow.opened
    const answer = result(trace)
    let isReloaded = false
    const users = [() => who, () => call('eth_call'), (k: number) => send(`0xee${k}`)].map(async (next) => {
      for (let k = 0; !isReloaded; k++) expect(await result(next(k))).toMatch(/0x/)
    })
    await expect.poll(() => total(all, trace.method), soon).toBe(1)
    const [old] = await Promise.all([proxy.reload().finally(() => (isReloaded = true)), ...users])
    slow.open()
    expect(await answer).toMatch(/0xa1$/)
    await expect.poll(() => existsSync(`/proc/${old}`), soon).toBe(false)
  })
})
