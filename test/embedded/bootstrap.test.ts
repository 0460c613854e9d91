// @module-tag safety
// A new chain on bare hosts: refused, aborted, killed halfway and resumed, then running.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/drive/observer.ts'
import { bootstrap } from '../../src/run/procedures/bootstrap.ts'
import type { AnyStep, StepContext, Steps } from '../../src/step/step.ts'
import { nextBlock } from './chain.ts'
import { confirm, does, evha, killedWhen, type Lab, withLab, worldOf } from './lab.ts'
import { expectMesh } from './mesh.ts'

const reportIn = (stdout: string) => JSON.parse(stdout) as Report
const unit = 'ev-node.service'

/** Every path of the hosts with its type, mode, owner and content. Times are left out, because reading changes them. */
const filesIn = (lab: Lab) =>
  [...worldOf(lab)].map(([path, seen]) => `${path} ${seen.replace(/^(\S+ \S+) \S+/, '$1')}`).sort()

interface HeaderOf {
  readonly proposerAddress: string
}

/** The header of a block from a node's RPC; 0 is its newest. */
async function headerOn(lab: Lab, node: string, height: number): Promise<HeaderOf | null> {
  const rpc = lab.hosts.find(({ name }) => name === node)?.rpc
  const answer = await fetch(`http://${rpc}/evnode.v1.StoreService/GetBlock`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ height: String(height) }),
  })
  const { block } = (await answer.json()) as { block?: { header?: { header?: HeaderOf } } }
  return block?.header?.header ?? null
}

test(
  'five bare hosts: evha waits at the gate, an abort leaves nothing, and after a kill halfway the chain runs on all',
  { tags: 'shard-2' },
  () =>
    withLab(
      5,
      async (lab) => {
        const nodes = lab.hosts.map(({ name }) => name)
        const bare = filesIn(lab)
        const checked = await lab.evha('check', lab.runbook, '--json')
        expect(checked.code, checked.stdout).toBe(0)
        expect(JSON.parse(checked.stdout) as CheckReport).toMatchObject({ isNew: true, isCluster: false })
        expect(filesIn(lab)).toEqual(bare)

        const waiting = await lab.evha('bootstrap', lab.runbook, '--json')
        expect(waiting.code, waiting.stderr).toBe(4)
        expect(filesIn(lab)).not.toEqual(bare)
        const byHand = await lab.on('node-2', `systemctl start ${unit}`)
        expect(byHand.code, 'a hand started a node before the gate').not.toBe(0)
        const aborted = await lab.evha('abort', '--json')
        expect(aborted.code, aborted.stderr).toBe(5)
        expect(filesIn(lab)).toEqual(bare)

        const args = ['--json', '--state-dir', lab.stateDir, ...confirm(lab, 'bootstrap')]
        const genesis = join(lab.root, 'node-4', 'var/lib/ev-node/config/genesis.json')
        const killed = await evha(
          ['bootstrap', lab.runbook, ...args],
          killedWhen(() => existsSync(genesis)),
        )
        expect(killed.code, killed.stderr).toBeNull()
        const ended = await evha(['resume', ...args])
        expect(ended.code, ended.stderr).toBe(0)
        const report = reportIn(ended.stdout)
        expect(report).toMatchObject({
          ok: true,
          chain: lab.chain,
          procedure: 'bootstrap',
          outcome: 'bootstrapped',
          nodesVoting: 5,
          nodesTotal: 5,
          hashContinuity: true,
          forks: [],
        })

        const blocks = await Promise.all(nodes.map((node) => headerOn(lab, node, 5)))
        expect(blocks[0]).not.toBeNull()
        expect(new Set(blocks.map((header) => JSON.stringify(header))).size).toBe(1)
        const keys = nodes.map((node) =>
          readFileSync(join(lab.root, node, 'var/lib/ev-node/config/signer.json'), 'utf8'),
        )
        expect(new Set(keys).size).toBe(1)
        expect(readFileSync(genesis, 'utf8')).toMatch(/"da_start_height": [1-9]/)
        expect(lab.signedTwice()).toEqual([])

        const stands = await lab.evha('check', lab.runbook, '--json')
        expect(JSON.parse(stands.stdout) as CheckReport).toMatchObject({ isCluster: true, ok: true })
        const restarted = await lab.evha('restart', lab.runbook, '--json', ...confirm(lab, 'restart'))
        expect(restarted.code, restarted.stderr).toBe(0)
        expect(lab.signedTwice()).toEqual([])
      },
      '--bare',
    ),
)

test('a home that has a chain, or a runbook of another kind: one sentence and the cure, and nothing is changed', () =>
  withLab(3, async (lab) => {
    const before = filesIn(lab)
    const other = await lab.evha('bootstrap', lab.runbook)
    expect(other.code).toBe(2)
    expect(other.stderr).toMatch(/is for an existing chain: its source is node-1/)
    expect(other.stderr).toContain('evha init --new')

    const text = readFileSync(lab.runbook, 'utf8')
    const asNew = join(lab.stateDir, 'new.yaml')
    writeFileSync(asNew, text.replace('source: node-1', `newChain: {}\nda: { address: "${lab.da.address}" }`))
    const running = await lab.evha('bootstrap', asNew, ...confirm(lab, 'bootstrap'))
    expect(running.code, running.stderr).toBe(3)
    expect(running.stderr).toMatch(
      /node-1: ev-node.service runs already: evha installs a node only where none runs/,
    )
    await lab.on('node-1', `systemctl stop ${unit}`)
    const held = await lab.evha('bootstrap', asNew, ...confirm(lab, 'bootstrap'))
    expect(held.code, held.stderr).toBe(3)
    expect(held.stderr).toMatch(/node-1: \S+\/ev-node already holds a chain/)
    expect(held.stderr).toMatch(/mv \S+\/ev-node \S+\/ev-node.before/)
    const migrated = await lab.evha('migrate', asNew)
    expect(migrated.code).toBe(2)
    expect(migrated.stderr).toContain('evha bootstrap RUNBOOK')
    expect(filesIn(lab)).toEqual(before)
  }))

test('an EVM chain starts at the genesis of its clients, and is refused when one of them has other blocks', () =>
  withLab(
    3,
    async (lab) => {
      const ended = await lab.evha('bootstrap', lab.runbook, '--json', ...confirm(lab, 'bootstrap'))
      expect(ended.code, ended.stderr).toBe(0)
      expect(reportIn(ended.stdout)).toMatchObject({ ok: true, nodesVoting: 3, nodesTotal: 3, forks: [] })
      expect(lab.signedTwice()).toEqual([])
      expectMesh((await lab.evha('check', lab.runbook, '--json')).stdout)

      for (const node of ['node-1', 'node-2', 'node-3']) {
        await lab.on(node, `systemctl stop ${unit}`)
        for (const dir of ['ev-node', 'evha'])
          rmSync(join(lab.root, node, 'var/lib', dir), { recursive: true })
      }
      const again = await lab.evha('check', lab.runbook, '--json')
      expect(again.code, again.stderr).toBe(3)
      const found = (JSON.parse(again.stdout) as CheckReport).findings.filter(
        ({ level }) => level === 'blocks',
      )
      expect(found.map(({ host, what }) => `${host}: ${what.replace(/\S+:\d+|\d+/g, '…')}`)).toEqual(
        ['node-1', 'node-2', 'node-3'].map(
          (node) => `${node}: its execution client at … is at block …, so it belongs to another chain`,
        ),
      )
    },
    '--bare',
    '--evm',
  ))

/** The same procedure with a part of one step removed or changed, to test without a guard. No flag can do that. */
const withStep = (name: string, changed: (step: AnyStep) => Partial<AnyStep>): Steps => {
  const step = bootstrap.steps[name]
  if (step === undefined) throw new Error(`there is no ${name}`)
  return { ...bootstrap.steps, [name]: { ...step, ...changed(step) } as AnyStep }
}

const drive = (lab: Lab, steps: Steps, stopNow = new AbortController().signal) =>
  startRun(
    bootstrap,
    lab.runbook,
    {
      stateDir: lab.stateDir,
      confirms: new Map([['bootstrap', lab.chain]]),
      approver: { ask: () => Promise.resolve('later') },
      observer: silentObserver,
      stopNow,
      stopSoon: () => false,
    },
    steps,
  )

const neverIn = 'bootstrap only works on new clusters'

/** Starts the third node while two produce, as with a slow host. Returns its log once it follows or has ended. */
async function lateThird(lab: Lab): Promise<string> {
  const journal = async () => (await lab.on('node-3', `journalctl -u ${unit} --no-pager -o cat`)).stdout
  expect(await nextBlock(lab, 60_000)).not.toBeNull()
  const { length } = await journal()
  const log = async () => (await journal()).slice(length)
  await lab.on('node-3', `systemctl start ${unit}`)
  await expect.poll(log).toMatch(new RegExp(`${neverIn}|starting follower operations`))
  return log()
}

/** The harm needs the leader's contact in the moment before the node bootstraps itself, and chance decides that. */
async function lateThirdWithoutRaftDir(lab: Lab): Promise<string> {
  let said = ''
  for (let starts = 0; starts < 30 && !said.includes(neverIn); starts++) {
    await does(lab, 'node-3', `systemctl stop ${unit}; rm -rf var/lib/ev-node/raft`)
    said = await lateThird(lab)
  }
  return said
}

test.each([
  ['bootstrapped before the start, a late node joins', false],
  ['not bootstrapped, it ends at every start', true],
])('with its Raft directory %s', (_what, isTaken) =>
  withLab(
    3,
    async (lab) => {
      const stop = new AbortController()
      let said = ''
      const steps = withStep('startNodes', (step) => ({
        apply: async (context) => {
          const { nodes } = context as unknown as StepContext
          const first = { ...context, nodes: nodes.filter(({ spec }) => spec.name !== 'node-3') }
          const measured = await step.apply(first as never)
          await lab.on('node-3', 'mkdir -p var/lib/evha/permits && : > var/lib/evha/permits/raft')
          said = await (isTaken ? lateThirdWithoutRaftDir(lab) : lateThird(lab))
          stop.abort()
          return measured
        },
      }))
      const end = await drive(lab, steps, stop.signal)
      expect(said, end.failure?.message).toContain(isTaken ? neverIn : 'starting follower operations')
      expect(said.includes(neverIn)).toBe(isTaken)
    },
    '--bare',
  ),
)

test('an init on every host instead of copies: the chain gets another proposer with each leader', () =>
  withLab(
    3,
    async (lab) => {
      const eachItsOwn = withStep('initChain', (step) => ({
        apply: async (context) => {
          const { nodes } = context as unknown as StepContext
          for (const source of nodes) await step.apply({ ...context, source } as never)
          return undefined
        },
      }))
      const notShared = withStep('shareChain', () => ({
        apply: () => Promise.resolve(undefined),
        verify: () => Promise.resolve({ done: true, output: {} }),
      }))
      const end = await drive(lab, { ...eachItsOwn, shareChain: notShared['shareChain'] as AnyStep })
      expect(end.outcome, end.failure?.message).toBe('bootstrapped')
      const { producing } = reportIn((await lab.evha('report', end.run, '--json')).stdout)
      const leader = producing?.node ?? ''
      const other = leader === 'node-1' ? 'node-2' : 'node-1'
      const proposerOf = async (height: number) => (await headerOn(lab, other, height))?.proposerAddress
      const before = await proposerOf(0)
      expect(before).toBeDefined()
      await lab.on(leader, `systemctl stop ${unit}`)
      // The next leader closes its RPC for a moment, and the poll asks again after an error.
      await expect.poll(async () => (await proposerOf(0)) ?? before).not.toBe(before)
    },
    '--bare',
  ))
