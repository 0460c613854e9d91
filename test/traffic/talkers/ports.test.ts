import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { namedPorts } from '../../../src/evnode/config/listeners.ts'
import {
  listClientSockets,
  listSockets,
  readClientPeers,
  readSockets,
} from '../../../src/traffic/talkers/ports.ts'
import { likeliestPort } from '../../../src/traffic/talkers/talkers.ts'
import { freePort } from '../../free-ports.ts'

/** Runs the real script with programs that answer for systemd and Docker. */
async function socketsWith(programs: Readonly<Record<string, string>>) {
  const dir = mkdtempSync(join(tmpdir(), 'evha-ports-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(dir, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const [program, ...args] = listSockets({ unit: 'node.service', binary: join(dir, 'node') }).argv
  const env = { PATH: `${dir}:${process.env['PATH']}` }
  return readSockets((await promisify(execFile)(program, args, { env })).stdout)
}

/** A shell whose child listens on two addresses. */
async function startNode() {
  const code = `const net = require('net'), on = (host) => new Promise((ok) => { const s = net.createServer((c) => c.resume()).listen(0, host, () => ok(s.address().port)) })
Promise.all([on('127.0.0.7'), on('127.0.0.8')]).then((ports) => console.log(ports.join(' ')))
process.stdin.resume().on('end', process.exit)`
  const child = spawn('sh', ['-c', '"$0" -e "$1"; :', process.execPath, code])
  onTestFinished(() => void child.stdin.end())
  const [first = 0, second = 0] = String(await once(child.stdout, 'data'))
    .split(' ')
    .map(Number)
  return { pid: child.pid, first, second }
}

test("lists the ports of the unit's processes alone, with open and just closed connections", async () => {
  const { pid, first, second } = await startNode()
  const stranger = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void stranger.close())
  await once(stranger, 'listening')
  const open = connect({ host: '127.0.0.7', port: first, localAddress: '127.0.0.21' })
  onTestFinished(() => void open.destroy())
  await once(open, 'connect')
  await once(connect({ host: '127.0.0.7', port: first, localAddress: '127.0.0.22' }).end().resume(), 'close')
  const found = await socketsWith({ systemctl: `echo MainPID=${pid}` })
  expect(found).toHaveLength(2)
  expect(found).toContainEqual({ host: '127.0.0.7', port: first, talkers: ['127.0.0.21', '127.0.0.22'] })
  expect(found).toContainEqual({ host: '127.0.0.8', port: second, talkers: [] })
  expect(found.map(({ port }) => port)).not.toContain((stranger.address() as AddressInfo).port)
})

test("a node in a container is found by Docker's process, not the unit's", async () => {
  const { pid, first } = await startNode()
  const found = await socketsWith({
    systemctl: `echo MainPID=${process.ppid}`,
    node: '# evha: a node in a container',
    docker: `echo ${pid}`,
  })
  expect(found).toHaveLength(2)
  expect(found.map(({ port }) => port)).toContain(first)
})

test("an execution client's peers are those at the port that its command line names", async () => {
  const p2p = await freePort('127.0.0.7')
  const code = `const on = (port, then) => require('net').createServer().listen(port, '127.0.0.7', then)
on(${p2p}, () => { const engine = on(0, () => console.log(engine.address().port)) })`
  const client = spawn(process.execPath, ['-e', code, '--', '--port', String(p2p)])
  onTestFinished(() => void client.kill())
  const engine = Number(await once(client.stdout, 'data'))
  for (const [port, localAddress] of [
    [p2p, '127.0.0.21'],
    [engine, '127.0.0.22'],
  ] as const) {
    const socket = connect({ host: '127.0.0.7', port, localAddress }).on('error', () => undefined)
    onTestFinished(() => void socket.destroy())
    await once(socket, 'connect')
  }
  const [program, ...args] = listClientSockets(engine).argv
  expect(readClientPeers((await promisify(execFile)(program, args)).stdout)).toEqual(['127.0.0.21'])
})

test('a unit at rest has no ports, and a process that cannot be read is an error', async () => {
  expect(await socketsWith({ systemctl: 'echo MainPID=0' })).toEqual([])
  await expect(socketsWith({ systemctl: 'echo MainPID=99999999' })).rejects.toThrow('/proc/99999999/fd')
})

test("a container's ports are those that it publishes, unless they are on its loopback", () => {
  const any = '0'.repeat(32)
  const printed = `container\npublished 9090/tcp -> 0.0.0.0:80\npublished 7331/tcp -> 0.0.0.0:7331\nlisten ${any}:2382\nlisten 0100007F:1CA3\ntalker ${any}:2382 0B0200C0\n`
  expect(readSockets(printed)).toEqual([
    { host: '127.0.0.1', port: 7331, talkers: [], inside: { port: 7331, isPublished: false } },
    { host: '*', port: 80, talkers: ['192.0.2.11'], inside: { port: 9090, isPublished: true } },
  ])
})

test("the node's own ports are those that are switched on", () => {
  expect([...namedPorts(readConfig('')).keys()]).toEqual([7331, 7676])
  const all =
    'raft: { enable: true, raft_addr: "10.0.0.1:5001" }\ninstrumentation: { prometheus: true, pprof: true }'
  expect([...namedPorts(readConfig(all)).keys()]).toEqual([7331, 7676, 5001, 26660, 6060])
})

test("of a container's ports the application's is the one in use, or else a published one", () => {
  const sockets = 'container\nlisten 00000000:1F90\nlisten 00000000:2382\n'
  const published = `${sockets}published 9090/tcp -> 0.0.0.0:19090\n`
  const used = `${published}talker 00000000:1F90 0200000A\n`
  expect([sockets, published, used].map((one) => likeliestPort(readSockets(one)))).toEqual([
    8080, 19_090, 8080,
  ])
})
