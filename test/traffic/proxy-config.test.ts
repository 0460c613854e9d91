// evha's configuration in the real HAProxy, on loopback.

import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, symlinkSync } from 'node:fs'
import { createServer as createHttp, request } from 'node:http'
import { connect, createServer } from 'node:net'
import { dirname } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { WhyNot } from '../../src/base/why-not.ts'
import { transactionBytesMax } from '../../src/evnode/blob-limit.ts'
import { single } from '../../src/traffic/proxy-config.ts'
import { countFor, readProxyStatus } from '../../src/traffic/proxy-socket.ts'
import { proxyPlace } from '../../src/traffic/route-units.ts'
import { nodeIn } from '../host/locally.ts'

import { haproxy } from './proxy-files.ts'
import { host, proxyFor, served } from './real-proxy.ts'
import { noSingle, Sequencer } from './sequencer.ts'

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('a new proxy sends no request to a node that it has not checked', async () => {
    // A node that is off, behind forwarders: its check takes a second, and a request to it ends without an answer.
    const off = {
      rpc: await served(createServer((socket) => socket.resume())),
      application: await served(createServer((socket) => socket.destroy())),
    }
    const targets = [
      { name: single, ...off },
      { name: 'node-1', ...off },
      await new Sequencer('node-2', true).run().start(),
    ]
    expect(await Promise.all(targets.map(await proxyFor(targets)))).toMatchObject(
      targets.map(() => ({ status: 200 })),
    )
  })

  test.each(['a length', 'chunks'])(
    'a body with %s reaches the leader only if a blob can hold it',
    async (kind) => {
      const node = new Sequencer('node-1', true).run()
      const send = await proxyFor([noSingle, await node.start()])
      await send()
      const post = async (bytes: number) => {
        const headers = kind === 'chunks' ? { 'transfer-encoding': 'chunked' } : { 'content-length': bytes }
        const sent = request({ host, port: send.port, method: 'POST', headers, agent: false })
        sent.on('error', () => undefined).end(Buffer.alloc(bytes, 'a'))
        const [answer] = await once(sent, 'response')
        return `${answer.statusCode} ${await text(answer)}`
      }
      const most = transactionBytesMax('c')
      expect([await post(most + 1), await post(most), await post(5)]).toEqual([
        `413 no block can hold this transaction: the limit is ${most} bytes\n`,
        '200 taken by node-1',
        '200 taken by node-1',
      ])
      expect(node.taken).toEqual(['a=b'.length, most, 5])
    },
  )

  test('over two reloads, a waiting request and a connection that was idle for 11 s reach the next leader', async () => {
    const [first, second] = [new Sequencer('node-1', true).run(), new Sequencer('node-2').run()]
    const leads = (name: string) => {
      for (const one of [first, second]) one.leads = one.name === name
      return expect.poll(() => first.checks, { timeout: 20_000 }).toBeGreaterThan(first.checks + 4)
    }
    const send = await proxyFor([noSingle, await first.start(), await second.start()])
    await send()
    const kept = connect({ host, port: send.port })
    onTestFinished(() => void kept.destroy())
    const overKept = async () => {
      kept.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\na=b')
      return String(await once(kept, 'data'))
    }
    expect(await overKept()).toContain('taken by node-1')
    await sleep(11_000)
    await send.reload()
    await leads('nobody')
    const inChunks = request({ host, port: send.port, method: 'POST', agent: false })
    inChunks.write('a=')
    const chunked = once(inChunks.end('b'), 'response').then(([answer]) => text(answer))
    const waiting = Promise.all([overKept(), send(), chunked])
    await leads('nobody')
    await send.reload()
    await leads('node-2')
    expect(await waiting).toMatchObject([
      expect.stringContaining('taken by node-2'),
      { body: 'taken by node-2' },
      'taken by node-2',
    ])
  })

  test.each([false, true])(
    'requests wait for a leader that makes blocks, unless the chain is lazy (%s)',
    async (isLazy) => {
      const node = Object.assign(new Sequencer('node-2', true), { isReady: false })
      const waiting = (await proxyFor([noSingle, await node.start()], { isLazy }))()
      await expect.poll(() => node.looks, { timeout: 20_000 }).toBeGreaterThan(4)
      if (isLazy) await waiting
      expect(node.taken).toHaveLength(isLazy ? 1 : 0)
      node.isReady = true
      expect(await waiting).toMatchObject({ body: 'taken by node-2' })
    },
  )

  test('a leader that is never ready gets requests once its own height rises, with a state root of any size', async () => {
    const node = Object.assign(new Sequencer('node-2'), { isReady: false, appHash: 'a'.repeat(100_000) })
    node.run(() => !node.leads)
    const waiting = (await proxyFor([noSingle, await node.start()]))()
    const looked = (more: number) =>
      expect.poll(() => node.looks, { timeout: 20_000 }).toBeGreaterThan(node.looks + more)
    await looked(1)
    node.leads = true
    await looked(5)
    expect(node.taken).toEqual([])
    node.makeBlock()
    expect(await waiting).toMatchObject({ body: 'taken by node-2' })
  })

  test('a second hold of a run keeps its count; another run, or a reload, begins a new one', async () => {
    const send = await proxyFor([noSingle, await new Sequencer('node-1', true).run().start()])
    await send()
    const spec = nodeIn(dirname(send.socket))
    symlinkSync(send.socket, proxyPlace(spec, 'c').socket)
    const since = (run: string) => {
      const [program, ...args] = countFor(run)(spec, 'c').argv
      const status = readProxyStatus(execFileSync(program, args, { encoding: 'utf8' }))
      return status instanceof WhyNot ? expect.fail(status.why) : status.counters.since
    }
    const [first, again, other] = [since('a'), since('a'), since('b')]
    await send.reload()
    expect([again === first, other > first, since('b') > other]).toEqual([true, true, true])
  })

  test('a member that closes its RPC during one check gets no request, and a single sequencer does', async () => {
    const node = { checks: 0, closesAt: 0, isSingle: false, askedForRole: 0 }
    const rpc = createServer((socket) =>
      socket.once('data', (bytes) => {
        // The proxy's program asks with POST, and its checks with GET.
        if (String(bytes).startsWith('POST')) {
          const { state } = new Sequencer('node-1')
          const head = `HTTP/1.1 200 OK\r\nDate: ${new Date().toUTCString()}\r\nContent-Length: ${state.length}`
          return void socket.end(`${head}\r\n\r\n${state}`)
        }
        const paths = [...String(bytes).matchAll(/^GET (\S+)/gm)].map(([, path]) => path)
        if (paths[0] === '/health/live') node.checks += 1
        if (paths.includes('/raft/node')) node.askedForRole += 1
        const role =
          node.isSingle || node.checks === node.closesAt ? '' : 'HTTP/1.1 200 OK\r\n\r\n{"is_leader":false}'
        socket.end(paths.map((path) => (path === '/raft/node' ? role : 'HTTP/1.1 200 OK\r\n\r\n')).join(''))
      }),
    )
    const application = createHttp((_, response) => response.end(node.isSingle ? 'sealed' : 'lost'))
    const source = { rpc: await served(rpc), application: await served(application) }
    const send = await proxyFor([single, 'node-1'].map((name) => ({ name, ...source })))
    const checked = (more: number) =>
      expect.poll(() => node.checks, { timeout: 20_000 }).toBeGreaterThan(node.checks + more)

    const waiting = Promise.all([0, 50, 100, 150].map((ms) => sleep(ms).then(send)))
    await checked(1)
    node.closesAt = node.checks + 2
    await checked(5)
    node.isSingle = true
    expect(await waiting).toMatchObject(Array(4).fill({ body: 'sealed' }))

    // Each question for its role makes a single sequencer panic.
    const [asked, checks] = [node.askedForRole, node.checks]
    await checked(9)
    expect(node.askedForRole - asked).toBeLessThan((node.checks - checks) / 2)
  })
})
