import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { realWorld } from '../../src/run/world.ts'
import { shimmedHost } from '../evm/shimmed-host.ts'

const namespace = '00'.repeat(29)

async function listening(answer: Parameters<typeof createServer>[1] = () => {}) {
  const server = createServer(answer)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** A node that names a role whenever it is asked, on a host whose `find` sees only this process. */
async function node(raftPort: number) {
  const { dir, host, put } = shimmedHost()
  put({ 'bin/find': `#!/bin/bash\nexec /usr/bin/find /proc/${process.pid}/fd "\${@: -4}"` })
  const seen = { questions: 0, commands: 0 }
  const port = await listening(({ url }, response) => {
    if (url !== '/raft/node')
      return void response.end(JSON.stringify({ headerNamespace: namespace, dataNamespace: namespace }))
    seen.questions += 1
    response.end('{"is_leader":true,"node_id":"a"}')
  })
  const remote = { ...host.remote }
  remote.run = (command) => {
    seen.commands += 1
    return host.remote.run(command)
  }
  const spec = { ...host.spec, raftPort, rpc: { host: '127.0.0.1', port } }
  const role = async () => (await realWorld.rpc({ spec, remote }, { timeoutMs: 10_000 }).raftNode()).kind
  return { dir, seen, remote, role }
}

test('a node on a host without Raft is not asked for its role, because it would log a panic', async () => {
  const { seen, role } = await node(1)
  expect([await role(), await role()]).toEqual(['noRaft', 'noRaft'])
  expect(seen.questions).toBe(0)
})

test("a node is asked when Raft's port listens, and further questions start no process", async () => {
  const { seen, role } = await node(await listening())
  expect([await role(), await role()]).toEqual(['ok', 'ok'])
  expect(seen).toEqual({ questions: 2, commands: 1 })
})

test("a node is asked when Raft's log is open, although the runbook has another port", async () => {
  const { dir, role } = await node(1)
  const log = openSync(`${dir}/raft-log.db`, 'w')
  onTestFinished(() => closeSync(log))
  expect(await role()).toBe('ok')
})

test('a node is asked when its host runs no command, as for a watcher without sudo', async () => {
  const { remote, role } = await node(1)
  remote.run = () => Promise.reject(new Error('sudo asks for a password'))
  expect(await role()).toBe('ok')
})
