// @module-tag safety
// One member of a cluster is out, and comes back. All tests share one lab, one fault after the other.
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Failure } from '../../src/base/errors.ts'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import { listRuns } from '../../src/journal/runs.ts'
import type { Report, RunEnd } from '../../src/run/api.ts'
import { startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/drive/observer.ts'
import { repair } from '../../src/run/procedures/repair.ts'
import type { AnyStep, Steps } from '../../src/step/step.ts'
import type { AskedRepair } from '../../src/steps/repair/facts.ts'
import { goesAstray } from './astray.ts'
import { shownOf } from './chain.ts'
import { confirm, does, type Lab, labForAll, migrate, worldOf } from './lab.ts'

let lab: Lab
let down: () => Promise<void>

beforeAll(async () => {
  ;[lab, down] = await labForAll(3)
  const config = join(lab.root, 'node-1', home, 'config/evnode.yaml')
  const metrics = { 'instrumentation.prometheus_listen_addr': `${lab.hosts[0]?.address}:26660` }
  writeFileSync(config, mergeConfig(readFileSync(config, 'utf8'), metrics).text)
  appendFileSync(lab.runbook, `\nhooks: { nodeBack: [/bin/sh, -c, 'echo "$EVHA_NODE" >> back'] }\n`)
  const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
}, 300_000)
afterAll(() => down())

/** The directory of a host's node. */
const home = 'var/lib/ev-node'

async function repaired(node: string, ...options: string[]): Promise<Report> {
  const ended = await lab.evha(
    ...['repair', lab.runbook, node, '--json', ...confirm(lab, 'repair'), ...options],
  )
  expect(ended.code, ended.stdout + ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({ procedure: 'repair', outcome: 'repaired', ok: true, forks: [] })
  expect(report).toMatchObject({ chain: lab.chain, nodesVoting: 3, nodesTotal: 3 })
  const dir = listRuns(lab.stateDir).find(({ run }) => run === report.run)?.dir ?? ''
  expect(readFileSync(join(dir, 'back'), 'utf8')).toBe(`${node}\n`)
  return report
}

const fileOf = (node: string, path: string) => readFileSync(join(lab.root, node, home, path), 'utf8')

/** The process of each node; a different one means a restart. */
const nodesStarted = (...nodes: string[]) =>
  Promise.all(nodes.map((node) => shownOf(lab, node, 'InvocationID')))

/**
 * Compares every file of every host except the chain's own, because a refusal changes none. This runs first, because
 * stores that were set aside have 2 GiB.
 */
async function refused(args: readonly string[], code: number, words: RegExp, cure: RegExp): Promise<void> {
  // The chain makes blocks meanwhile, and each member renews its DA start height.
  const ofChain = /\/ev-node\/raft($|\/)|\/evha\/da($|\/start-height)/
  const before = worldOf(lab, ofChain)
  const ended = await lab.evha('repair', ...args, '--json', ...confirm(lab, 'repair'))
  expect(ended.code, ended.stderr).toBe(code)
  const said = JSON.parse(ended.stdout) as { error?: Failure; failure?: Failure }
  const { message = '', hint = '' } = said.error ?? said.failure ?? {}
  expect(message).toMatch(words)
  expect(hint).toMatch(cure)
  expect(worldOf(lab, ofChain)).toEqual(before)
}

test('wrong input: one sentence with the cure, and nothing is changed', async () => {
  await refused([lab.runbook, 'node-9'], 2, /no node node-9/, /node-1, node-2, node-3/)
  await refused([lab.runbook, 'node-2'], 3, /^node-2 needs no repair/, /evha check/)
  const other = join(lab.stateDir, 'other.yaml')
  writeFileSync(other, readFileSync(lab.runbook, 'utf8').replace(/^chain: .*$/m, 'chain: another-chain'))
  await refused([other, 'node-2'], 2, /names another chain than the runbook/, /another-chain/)
  const unasked = await lab.evha('repair', other, 'node-2', '--json')
  expect(unasked.code, unasked.stderr).toBe(3)
  expect(unasked.stderr).toContain(`the live chain is ${lab.chain}, the runbook says another-chain`)
})

test('the first node has lost its Raft directory: with no other node in reach a new one is made, and the node votes again', async () => {
  await does(lab, 'node-1', `systemctl stop ev-node.service; rm -rf ${home}/raft`)
  const { repair: done } = await repaired('node-1')
  expect(done).toEqual({ found: 'its Raft directory is gone', done: 'raft' })
  expect(existsSync(join(lab.root, 'node-1', home, 'raft/raft-log.db'))).toBe(true)
  expect(lab.signedTwice()).toEqual([])
})

test('a new machine at an old address gets binary, unit, key and store from the others', {
  tags: 'shard-5',
}, async () => {
  await does(
    lab,
    'node-3',
    `systemctl disable --now ev-node.service; rm -rf ${home} var/lib/evha etc/systemd/system/ev-node.service; systemctl daemon-reload`,
  )
  const { repair: done } = await repaired('node-3')
  expect(done).toEqual({ found: 'its host is a new machine without a node', done: 'store' })
  const { stdout } = await lab.on('node-3', 'systemctl cat ev-node.service')
  expect(stdout).toMatch(/AssertPathExists=\|.*node-3.*\/raft/)
  expect(lab.signedTwice()).toEqual([])
})

test('an empty disk: key, genesis, configuration and store come from a running node', async () => {
  const before = await nodesStarted('node-1', 'node-2')
  await does(lab, 'node-3', `systemctl stop ev-node.service; rm -rf ${home}`)
  const { repair: done, bytesSeeded, leftBehind } = await repaired('node-3')
  expect(done?.found).toMatch(/^its store is gone, and so are evnode.yaml, genesis.json, signer.json/)
  expect(done?.done).toBe('store')
  expect(bytesSeeded).toBeGreaterThan(0)
  expect(leftBehind.join()).not.toContain('cannot be started')
  expect(await nodesStarted('node-1', 'node-2')).toEqual(before)
  for (const name of ['signer.json', 'genesis.json'])
    expect(fileOf('node-3', `config/${name}`)).toBe(fileOf('node-1', `config/${name}`))
  expect(fileOf('node-3', 'config/node_key.json')).not.toBe(fileOf('node-1', 'config/node_key.json'))
  for (const { name, address } of lab.hosts)
    expect(fileOf(name, 'config/evnode.yaml')).toMatch(
      new RegExp(`prometheus_listen_addr: "?${address}:26660`),
    )
  for (const { name } of lab.hosts)
    expect(existsSync(join(lab.root, name, home, 'evha-snapshot')), name).toBe(false)
})

test('a store with other blocks is kept aside and replaced', { tags: 'shard-5' }, async () => {
  await goesAstray(lab, 'node-3')
  await does(lab, 'node-3', 'systemctl start ev-node.service')
  const { repair: done, leftBehind } = await repaired('node-3')
  expect(done?.done).toBe('store')
  expect(done?.found).toMatch(/another one than that of the other nodes|other blocks/)
  expect(lab.signedTwice()).toEqual([])
  const [, kept = ''] = /the store that it had, in ([^;]+);/.exec(leftBehind.join('\n')) ?? []
  expect(readdirSync(join(kept, 'testapp')).length).toBeGreaterThan(0)
})

/** The same repair in this process, with parts of its steps replaced. No flag can do that. */
const repairedWith = (node: string, steps: Steps): Promise<RunEnd> =>
  startRun(
    repair,
    lab.runbook,
    {
      stateDir: lab.stateDir,
      confirms: new Map([['repair', lab.chain]]),
      approver: { ask: () => Promise.resolve('later') },
      observer: silentObserver,
      stopNow: new AbortController().signal,
      stopSoon: () => false,
      asked: { node, without: [] } satisfies AskedRepair,
    },
    { ...repair.steps, ...steps },
  )

const real = (name: string) => repair.steps[name] as AnyStep

test('a node cannot start while half of its store is copied; without the hold it opens that half', async () => {
  await does(lab, 'node-3', `systemctl stop ev-node.service; rm -rf ${home}/data`)
  const said: string[] = []
  const start = async () => {
    const { code, stderr } = await lab.on('node-3', 'systemctl start ev-node.service')
    said.push(`${code} ${stderr}`)
  }
  const copyStore: AnyStep = {
    ...real('copyStore'),
    apply: async (context) => {
      await start()
      await does(lab, 'node-3', 'rm etc/systemd/system/ev-node.service.d/*; systemctl daemon-reload')
      await start()
      return real('copyStore').apply(context)
    },
  }
  const end = await repairedWith('node-3', { copyStore })
  expect(said[0]).toMatch(/^1 .*Assertion failed/)
  expect(said[1]).toMatch(/^0 /)
  expect(end.exitCode).not.toBe(0)
  expect((await lab.evha('abort')).code).toBe(5)
  // Left running, the node may fetch the short chain from its peers, and then needs no repair.
  await does(lab, 'node-3', `systemctl stop ev-node.service; rm -rf ${home}/data`)
  await repaired('node-3')
})

test('without a separately made Raft directory, a node that the leader contacts too early exits at every start', async () => {
  // If the leader contacts such a node again while it starts, the node may get the members after all. From here on
  // nobody reaches it.
  const alone = 'etc/systemd/system/ev-node.service.d/alone.conf'
  await does(
    lab,
    'node-3',
    `systemctl stop ev-node.service; rm -rf ${home}/raft
mkdir -p ${dirname(alone)}; printf '[Service]\\nPrivateNetwork=yes\\n' > ${alone}; systemctl daemon-reload`,
  )
  // The state of such a node: a term and no members.
  const contacted = `mkdir ${home}/raft; printf '{"term":1,"votedFor":""}' > ${home}/raft/raft-stable.db`
  const installRaft: AnyStep = {
    ...real('layRaft'),
    apply: async () => {
      await does(lab, 'node-3', contacted)
      return undefined
    },
    verify: () => Promise.resolve({ done: true, output: { stamp: '' } }),
  }
  const end = await repairedWith('node-3', { layRaft: installRaft })
  expect(end.failure?.message).toContain('bootstrap only works on new clusters')
  expect((await lab.evha('abort')).code).toBe(5)
  await does(
    lab,
    'node-3',
    `systemctl stop ev-node.service; rm -rf ${home}/raft ${alone}; systemctl daemon-reload`,
  )
  await repaired('node-3')
  expect(lab.signedTwice()).toEqual([])
})
