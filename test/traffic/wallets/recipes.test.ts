// The recipes of docs/wallets.md, as they are printed.

import { spawn } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import { blockBelow } from '../../documented.ts'
import { freePort } from '../../free-ports.ts'
import { scratch } from '../../host/locally.ts'
import { selfSigned } from '../../self-signed.ts'
import { haproxy } from '../proxy-files.ts'
import { host } from '../real-proxy.ts'
import { cluster, soon, times, who } from './members.ts'

describe.skipIf(!existsSync(haproxy))('with haproxy there', { timeout: 60_000 }, () => {
  test('an HAProxy in front serves TLS, and limits the rate of an address', async () => {
    const { proxy } = await cluster()
    const [dir, port, { key, cert }] = [scratch(), await freePort(host), selfSigned('wallets.example')]
    writeFileSync(join(dir, 'wallets.pem'), cert + key)
    const config = blockBelow('wallets.md', '## TLS and rate limits', 'haproxy')
      .replace(':443', `${host}:${port}`)
      .replace('/etc/haproxy', dir)
      .replace('127.0.0.1:8545', `${host}:${proxy.port}`)
      .replace('gt 500', 'gt 5')
    writeFileSync(join(dir, 'cfg'), config)
    const front = spawn(haproxy, ['-db', '-q', '-f', join(dir, 'cfg')], { stdio: 'inherit' })
    onTestFinished(() => void front.kill())
    const agent = new Agent({ ca: cert, servername: 'wallets.example' })
    const ask = () =>
      new Promise<string>((resolve, reject) =>
        request({ host, port, agent, method: 'POST' }, (answer) => resolve(text(answer)))
          .on('error', reject)
          .end(JSON.stringify(who)),
      ).then((answer) => JSON.parse(answer))
    await expect.poll(ask, soon).toMatchObject({ result: expect.stringMatching(/0xa1$/) })
    expect(await Promise.all(times(10, ask))).toContainEqual(
      expect.objectContaining({ error: { code: -32_005, message: 'rate limit' } }),
    )
  })

  test("ethers' subscription goes on after its follower is elected, and misses no block", async () => {
    const { all, a, url } = await cluster({ webSockets: true })
    const program = `${blockBelow('wallets.md', '## A WebSocket that reconnects', 'js')}
followBlocks('${url.replace('http', 'ws')}', 1, (number) => process.stdout.write(number + ' '))`
    const wallet = spawn(process.execPath, ['--input-type=module', '-e', program], {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    onTestFinished(() => void wallet.kill())
    let seen = ''
    wallet.stdout.on('data', (numbers) => (seen += numbers))
    const seenAfter = (height: number, members: readonly (typeof a)[]) => () => {
      for (const one of members) one.announce(height)
      return seen
    }
    await expect.poll(seenAfter(5, all), soon).toBe('5 ')
    const own = all.find(({ subscribers }) => subscribers.size > 0) ?? expect.fail()
    ;[a.role, own.role] = ['follower', 'leader']
    const others = all.filter((one) => one !== own)
    await expect.poll(seenAfter(8, others), soon).toBe('5 6 7 8 ')
  })
})
