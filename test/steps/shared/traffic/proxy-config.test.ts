// evha's configuration in the real HAProxy, on loopback.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp } from 'node:http'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { exchange } from '../../../../src/evnode/rpc/exchange.ts'
import type { HostPort } from '../../../../src/runbook/words.ts'
import {
  proxyConfig,
  single,
  startStates,
  type Target,
} from '../../../../src/steps/shared/traffic/proxy-config.ts'
import { freePorts, ownAddress } from '../../../lab/own-address.ts'

const haproxy = '/usr/sbin/haproxy'
const host = ownAddress()

async function served(server: Server): Promise<HostPort> {
  server.on('connection', (socket) => socket.on('error', () => undefined))
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => void server.close())
  return { host, port: (server.address() as AddressInfo).port }
}

function start(dir: string, listen: HostPort, targets: readonly Target[]): void {
  const [file, socket, states] = [join(dir, 'cfg'), join(dir, 'sock'), join(dir, 'states')]
  const config = proxyConfig({ chain: 'c', listen, socket, states, targets, digest: 'd' })
  writeFileSync(file, config.replaceAll(/^ {2}(user|group) haproxy\n/gm, ''))
  writeFileSync(states, startStates(targets))
  const child = spawn(haproxy, ['-db', '-q', '-f', file], { stdio: 'ignore' })
  onTestFinished(() => void child.kill('SIGKILL'))
}

test.skipIf(!existsSync(haproxy))(
  'with haproxy there a new proxy sends no request to a node that it has not checked',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'evha-proxy-'))
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
    const leader = await served(createHttp((_, response) => response.end('{"is_leader":true}')))
    // A node that is off, behind forwarders: its check takes a second, and a request to it ends without an answer.
    const off = {
      rpc: await served(createServer((socket) => socket.resume())),
      application: await served(createServer((socket) => socket.destroy())),
    }
    const [port = 0] = await freePorts(host, 1)
    const targets = [
      { name: single, ...off },
      { name: 'node-1', ...off },
      { name: 'node-2', rpc: leader, application: leader },
    ]
    start(dir, { host, port }, targets)

    const send = () =>
      exchange(async () => connect({ host, port }), {
        method: 'POST',
        path: '/',
        body: 'a=b',
        timeoutMs: 20_000,
      })
    const sendAll = () => Promise.all(targets.map(send))
    let answers = await sendAll()
    for (let tries = 0; tries < 500 && answers.some(({ kind }) => kind === 'closed'); tries++)
      answers = await sleep(20).then(sendAll)
    expect(answers).toMatchObject(targets.map(() => ({ status: 200 })))
  },
  60_000,
)
