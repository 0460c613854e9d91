import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { exchange } from '../../src/evnode/rpc/exchange.ts'
import type { HostPort } from '../../src/runbook/words.ts'
import type { Target } from '../../src/traffic/proxy-config.ts'
import { freePort } from '../free-ports.ts'
import { ownAddress } from '../lab/own-address.ts'
import { haproxy, type ProxyKind, writeProxyFiles } from './proxy-files.ts'

export const host = ownAddress()

export async function served(server: Server, at = host): Promise<HostPort> {
  server.on('connection', (socket) => socket.on('error', () => undefined))
  await once(server.listen(0, at), 'listening')
  onTestFinished(() => void server.close())
  return { host: at, port: (server.address() as AddressInfo).port }
}

/** Starts a proxy, and returns what sends a request through it. */
export async function proxyFor(
  targets: readonly Target[],
  { filesMax, ...kind }: ProxyKind & { readonly filesMax?: number } = {},
) {
  const dir = mkdtempSync(join(tmpdir(), 'evha-proxy-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  const port = await freePort(host)
  const { file, socket } = writeProxyFiles(dir, { host, port }, targets, kind)
  const limited = `${filesMax === undefined ? '' : `ulimit -n ${filesMax}; `}exec "$@"`
  const child = spawn('sh', ['-c', limited, 'sh', haproxy, '-W', '-db', '-q', '-f', file], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGTERM'))
  const request = { method: 'POST', path: '/', body: 'a=b', timeoutMs: 20_000 } as const
  const send = () => exchange(async () => connect({ host, port }), request)
  const sendSoon = async () => {
    let answer = await send()
    // The proxy does not listen yet.
    for (let tries = 0; tries < 500 && answer.kind === 'closed'; tries++) answer = await sleep(20).then(send)
    return answer
  }
  const worker = async () =>
    /^Pid: \d+/m.exec(await text(connect(socket).end('show info\n')))?.[0] ?? expect.fail('no answer')
  const reload = async () => {
    const old = await worker()
    child.kill('SIGUSR2')
    await expect.poll(worker).not.toBe(old)
    await sleep(500)
    return old.replace('Pid: ', '')
  }
  const listens = () => expect.poll(worker, { timeout: 20_000 }).toMatch('Pid')
  /** The processor time of its worker, in ticks. */
  const ticks = async () => {
    const stat = readFileSync(`/proc/${(await worker()).replace('Pid: ', '')}/stat`, 'utf8').split(' ')
    return Number(stat[13]) + Number(stat[14])
  }
  return Object.assign(sendSoon, { listens, reload, ticks, port, socket })
}
