// The mesh over processes of the stand-in client, with the real shell programs.
import { setMaxListeners } from 'node:events'
import { chmodSync, chownSync, readFileSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { changes } from '../../../src/base/command.ts'
import { EvhaError } from '../../../src/base/errors.ts'
import { changeSettings } from '../../../src/evm/mesh/commands.ts'
import { meshFindings, meshObstacles } from '../../../src/evm/mesh/findings.ts'
import { watchGossip } from '../../../src/evm/mesh/gossip.ts'
import { makeMesh, undoMesh } from '../../../src/evm/mesh/mesh.ts'
import { surveyClients } from '../../../src/evm/mesh/survey.ts'
import { usualClient } from '../../../src/evnode/execution.ts'
import { runLocal } from '../../../src/remote/local.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { joinPools, poolRows } from '../../../src/steps/migrate/gates/join-pools.ts'
import { freePort } from '../../free-ports.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'
import { ClientProcess } from '../../lab/execution/client.ts'
import { recording } from '../../remote/recording.ts'

const overHttp = ['--http.api', 'eth,admin']
const hears = '--debug.startup-sync-state-idle'
const socket = () => ['--ipcpath', join(scratch(), 'reth.ipc')]
const soon = { timeout: 15_000 }

const tunnel: Host['remote']['tunnel'] = ({ host, port }) =>
  new Promise((resolve, reject) => {
    const stream = connect(port, host, () => resolve(stream))
    stream.once('error', ({ message }) =>
      reject(new EvhaError({ kind: 'failed', message, changedAnything: 'no', retryable: true, hint: '' })),
    )
  })

/** One client for each name, with these flags. A name that begins with `full` is a full node's. */
async function scene(flags: Record<string, readonly string[]>) {
  const started = await Promise.all(
    Object.entries(flags).map(async ([name, more]) => {
      const port = await freePort('0.0.0.0')
      const client = await ClientProcess.started(scratch(), undefined, ['--port', String(port), ...more])
      onTestFinished(() => client.kill())
      const { ethUrl, engineUrl } = client
      const spec = {
        ...nodeIn('/d'),
        name,
        address: new URL(ethUrl).hostname,
        execution: { ethUrl, engineUrl },
      }
      const host: Host = { spec, remote: { ...recording(name), run: runLocal, tunnel } }
      return { client, host }
    }),
  )
  const hosts = started.map(({ host }) => host)
  const others = hosts.filter(({ spec }) => spec.name.startsWith('full'))
  const { signal } = new AbortController()
  setMaxListeners(0, signal)
  const context = {
    nodes: hosts.filter((host) => !others.includes(host)),
    source: hosts[0],
    others,
    runbook: { traffic: { isAsked: others.length > 0, fullNodes: others.map(({ spec }) => spec.name) } },
    facts: { check: { execution: usualClient } },
    run: '',
    dryRun: false,
    signal,
    now: Date.now,
    sleep,
    tell: () => undefined,
  } as unknown as StepContext
  return {
    context,
    clients: started.map(({ client }) => client) as [ClientProcess, ClientProcess, ClientProcess],
  }
}

const tomlOf = ({ dir }: ClientProcess) => join(dir, 'data', 'reth.toml')
const namesIn = (client: ClientProcess) =>
  readFileSync(tomlOf(client), 'utf8').match(/(?<=# evha: ).*/g) ?? []
const poolOf = (client: ClientProcess) => () => client.eth('txpoolExt_getTxs')

test('clients with a socket, with admin over HTTP and with neither become peers, stay so over a restart, and an abort undoes it', async () => {
  const { context, clients } = await scene({
    one: [hears, ...socket()],
    two: [hears, ...overHttp],
    full: [hears],
  })
  const [one, two, full] = clients
  const before = readFileSync(tomlOf(one), 'utf8')
  chmodSync(tomlOf(one), 0o640)
  if (process.getuid?.() === 0) chownSync(tomlOf(one), 12_345, 12_346)
  const { mode, uid, gid } = statSync(tomlOf(one))
  await full.eth('eth_sendRawTransaction', '0x01')
  expect(await meshObstacles(context, usualClient)).toEqual([])
  expect(await poolOf(two)()).toEqual([])

  expect(poolRows((await joinPools(context)).mesh)).toEqual([
    ['pools', 'the execution clients of one, two, full are peers'],
    ['', 'no transaction was seen to travel: the last 20 blocks have none'],
  ])
  await expect.poll(poolOf(two), soon).toEqual(['0x01'])
  expect(clients.map(namesIn)).toEqual([
    ['two', 'full'],
    ['one', 'full'],
    ['one', 'two'],
  ])
  expect(statSync(tomlOf(one))).toMatchObject({ mode, uid, gid })
  expect(await meshFindings(context, usualClient)).toEqual([])

  // Its peers dial it only after 30 s.
  await two.kill()
  await two.start()
  await expect.poll(poolOf(two), soon).toEqual(['0x01'])

  await makeMesh({ ...context, nodes: context.nodes.slice(0, 1) }, usualClient, {
    leavers: ['two'],
    waits: 'no',
  })
  expect(namesIn(one)).toEqual(['full'])

  await undoMesh(context, usualClient)
  expect(readFileSync(tomlOf(one), 'utf8')).toBe(before)
  expect(clients.flatMap(namesIn)).toEqual([])
  await full.eth('eth_sendRawTransaction', '0x02')
  await expect.poll(poolOf(one), soon).toContain('0x02')
  expect(await two.eth('admin_peers')).toEqual([])
})

test('check finds a cluster without a mesh, prints the flag for full nodes, and its fixes make the mesh', async () => {
  const { context } = await scene({ one: socket(), two: overHttp, three: [] })
  const found = await meshFindings(context, usualClient)
  const why = 'transactions sent to one are included only while one leads'
  expect(found).toMatchObject([
    {
      level: 'warns',
      host: 'one',
      what: 'its execution client is not connected to the client of two, three',
      why,
    },
    { level: 'warns', host: 'two', why },
    { level: 'warns', host: 'three', what: expect.stringContaining('does not name the client of one, two') },
    {
      level: 'notes',
      cure: expect.stringMatching(/--trusted-peers (enode:\/\/[0-9a-f]{128}@127[\d.]+:\d+,?){3}$/),
    },
  ])
  for (const argv of found.flatMap(({ fix }) => fix?.commands ?? []))
    expect(await runLocal(changes('fix', argv))).toMatchObject({ exitCode: 0 })
  expect(await meshFindings(context, usualClient)).toMatchObject([{ level: 'notes' }])
})

test.each([
  [[], [], /neither .* takes admin calls/],
  [overHttp, ['--trusted-only'], /accepts only trusted peers/],
  [overHttp, ['--disable-tx-gossip'], /runs with --disable-tx-gossip/],
  [overHttp, ['--addr', '127.0.0.1'], /one cannot reach the client of two on 127/],
])('check says what would prevent the mesh: %j and %j', async (one, two, what) => {
  const { context } = await scene({ one, two })
  expect((await meshObstacles(context, usualClient))[0]).toMatchObject({
    level: 'warns',
    what: expect.stringMatching(what),
    why: 'transactions sent to one are included only while one leads',
  })
})

test('a mesh that cannot be made stops a run only when the runbook asks for it', async () => {
  const { context } = await scene({ one: [], two: [], full: overHttp })
  const loss = 'transactions pass between one and two only through another client'
  expect(await meshObstacles(context, usualClient)).toMatchObject([{ level: 'blocks' }])
  await expect(joinPools(context)).rejects.toMatchObject({
    kind: 'blocked',
    message: expect.stringContaining(loss),
  })
  const traffic = { ...context.runbook.traffic, isAsked: false }
  const { mesh } = await joinPools({ ...context, runbook: { ...context.runbook, traffic } })
  expect(mesh?.notes).toEqual([expect.stringContaining(loss), expect.stringContaining('--ipcdisable')])
})

test('the proof names a peer whose pool gets nothing', async () => {
  const { context, clients } = await scene({ one: [hears, ...overHttp], two: [hears], three: overHttp })
  const mesh = await makeMesh(context, usualClient, { waits: 'short' })
  const used = mesh.clients.map((one) => ({
    ...one,
    rpc: one.rpc && { ...one.rpc, head: async () => ({ kind: 'timeout', afterMs: 0 }) as const },
  }))
  let sent = 0x10
  // Each round of the watch takes two seconds by its clock, and sends a transaction.
  const round = async () =>
    void (await Promise.all([
      clients[0].eth('eth_sendRawTransaction', `0x${(sent++).toString(16)}`),
      sleep(200),
    ]))
  const busy = { ...context, now: () => sent * 2_000, sleep: round }
  expect(await watchGossip(busy, used)).toMatchObject({ deaf: ['three'] })
  expect((await watchGossip(busy, used.slice(0, 2))).words).toMatch(/was seen in all 2 pools/)
})

test('a reth.toml that has changed meanwhile, or is a link, is not written', async () => {
  const { context, clients } = await scene({ one: overHttp })
  const { pid = 0, toml = '' } = (await surveyClients(context, usualClient))[0]?.settings ?? {}
  const write = () => locally(changeSettings(pid, toml, { from: 0, to: 0, text: '# new\n' }))
  const file = tomlOf(clients[0])
  writeFileSync(file, `${toml}# theirs\n`)
  expect(write()).toMatchObject({ code: 1, stderr: expect.stringContaining('has changed') })
  writeFileSync(file, toml)
  renameSync(file, `${file}.real`)
  symlinkSync(`${file}.real`, file)
  expect(write().code).toBe(1)
  expect((await surveyClients(context, usualClient))[0]?.settings).toBeNull()
  renameSync(`${file}.real`, file)
  expect([write().code, write().code]).toEqual([0, 0])
  expect(readFileSync(file, 'utf8')).toBe(`# new\n${toml}`)
})
