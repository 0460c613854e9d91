// Which member is restarted, when, and how often: in simulated time, with a cluster that exists only as data.
import { expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { Healer } from '../../src/cluster/heal.ts'
import { probeMembers } from '../../src/cluster/members.ts'
import type { NodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { CommonContext, Host } from '../../src/step-kit/step.ts'
import { recording } from '../remote/recording.ts'
import { unreachable } from '../unreachable.ts'

interface Member {
  /** The state in systemd; null when the host does not answer. */
  active: 'active' | 'inactive' | 'failed' | 'activating' | null
  /** Blocks above N; null when its RPC does not answer. */
  above: number | null
  leads: boolean
  log: string
}

const last = 100

class Cluster {
  nowMs = 0
  readonly told: string[] = []
  readonly starts: string[] = []
  /** Members with a newly made Raft directory. */
  readonly bootstrapped: string[] = []
  readonly members = new Map<string, Member>()
  lazy = false
  /** Changes a member at its restart; by default it stays as it is. */
  onStart: (name: string, member: Member) => void = () => undefined

  constructor(count: number) {
    for (let i = 1; i <= count; i++)
      this.members.set(`node-${i}`, { active: 'active', above: 1, leads: i === 2, log: '' })
  }

  of(name: string): Member {
    const member = this.members.get(name)
    if (member === undefined) throw new Error(name)
    return member
  }

  #run(name: string, { says }: Command): string {
    const member = this.of(name)
    if (member.active === null) throw unreachable(name)
    if (says.startsWith('read the state')) return `ActiveState=${member.active}\nInvocationID=abc\n`
    if (says.startsWith('read the log')) return member.log
    if (says.startsWith('start ')) {
      this.starts.push(`${name} at ${Math.round(this.nowMs / 1_000)}`)
      this.onStart(name, member)
    }
    return ''
  }

  readonly hosts = (): Host[] =>
    [...this.members.keys()].map(
      (name) =>
        ({
          spec: { name, unit: 'ev-node.service', home: '/h' },
          remote: recording(name, (command) => ({ stdout: this.#run(name, command) })),
        }) as unknown as Host,
    )

  context(): CommonContext {
    return {
      run: 'run',
      dryRun: false,
      signal: new AbortController().signal,
      now: () => this.nowMs,
      sleep: () => Promise.resolve(),
      tell: (text: string) => void this.told.push(text),
      rpc: ({ spec }: Host) =>
        ({
          state: async () => {
            const { above } = this.of(spec.name)
            return above === null
              ? { kind: 'timeout', afterMs: 1 }
              : { kind: 'ok', value: { lastBlockHeight: last + above } }
          },
          raftNode: async () => ({ kind: 'ok', value: { isLeader: this.of(spec.name).leads, nodeId: '' } }),
        }) as unknown as NodeRpc,
    }
  }

  /** Looks each second; members in `rise` get a block each time. */
  async pass(
    { healer, context, hosts }: Watching,
    seconds: number,
    rise: (name: string) => boolean,
  ): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      this.nowMs += 1_000
      for (const [name, member] of this.members)
        if (rise(name) && member.active === 'active' && member.above !== null) member.above += 1
      await healer.round(await probeMembers(context, hosts))
    }
  }
}

interface Watching {
  readonly healer: Healer
  readonly context: CommonContext
  readonly hosts: readonly Host[]
}

function watching(cluster: Cluster): Watching {
  const context = cluster.context()
  const hosts = cluster.hosts()
  const healer = new Healer(context, {
    quorum: Math.floor(hosts.length / 2) + 1,
    last,
    lazyMs: cluster.lazy ? 60_000 : 0,
    bootstrapAgain: async ({ spec }) => void cluster.bootstrapped.push(spec.name),
  })
  return { healer, context, hosts }
}

const but = (silent: string) => (name: string) => name !== silent

test('a member whose unit stays down is started after some seconds, and then comes in', async () => {
  const cluster = new Cluster(5)
  Object.assign(cluster.of('node-4'), { active: 'failed', above: null })
  cluster.onStart = (_name, member) => Object.assign(member, { active: 'active', above: 1 })
  const looking = watching(cluster)
  await cluster.pass(looking, 60, () => true)
  expect(cluster.starts).toEqual(['node-4 at 6'])
  expect(looking.healer.givenUp()).toEqual({})
})

test('a silent member is restarted twice, after its P2P wait each time, and then named', async () => {
  const cluster = new Cluster(5)
  cluster.of('node-3').above = null
  const looking = watching(cluster)
  await cluster.pass(looking, 300, but('node-3'))
  expect(cluster.starts).toEqual(['node-3 at 36', 'node-3 at 71'])
  expect(looking.healer.givenUp()).toEqual({ 'node-3': 'its RPC does not answer; restarted 2 times' })
  expect(cluster.told[0]).toBe('node-3: its RPC does not answer; it is restarted (1 of 2)')
})

test('a member that goes down again without a word in the journal gets a new Raft directory with its second start', async () => {
  const cluster = new Cluster(3)
  Object.assign(cluster.of('node-3'), { active: 'failed', above: null })
  await cluster.pass(watching(cluster), 20, but('node-3'))
  expect(cluster.bootstrapped).toEqual(['node-3'])
  expect(cluster.told).toEqual([
    'node-3: ev-node.service is failed; it is restarted (1 of 2)',
    'node-3: ev-node.service is failed; evha makes a new Raft directory and starts it (2 of 2)',
  ])
})

test('a member whose head stays behind counts as silent, and its last error is reported', async () => {
  const cluster = new Cluster(3)
  const looking = watching(cluster)
  await cluster.pass(looking, 37, but('node-3'))
  expect(cluster.starts).toEqual(['node-3 at 36'])
  Object.assign(cluster.of('node-3'), {
    active: 'activating',
    above: null,
    log: '1764000000.000000 node-3 evha[1]: Error: invalid state detected\n',
  })
  await cluster.pass(looking, 200, but('node-3'))
  expect(cluster.starts).toHaveLength(2)
  expect(looking.healer.givenUp()['node-3']).toMatch(/^ev-node.service is activating; restarted 2 times/)
})

test('nothing is restarted without a leader, or without a quorum of others that make progress', async () => {
  const cluster = new Cluster(5)
  for (const name of ['node-3', 'node-4', 'node-5']) cluster.of(name).above = null
  const looking = watching(cluster)
  await cluster.pass(looking, 30, () => true)
  expect(cluster.starts).toEqual([])
  const leaderless = new Cluster(3)
  leaderless.of('node-2').leads = false
  leaderless.of('node-3').above = null
  const other = watching(leaderless)
  await leaderless.pass(other, 300, () => false)
  expect(leaderless.starts).toEqual([])
})

test('new blocks prove a leader, whatever the nodes report, so a member is restarted beside them', async () => {
  const unnamed = new Cluster(3)
  unnamed.of('node-2').leads = false
  unnamed.of('node-3').above = null
  await unnamed.pass(watching(unnamed), 40, () => true)
  expect(unnamed.starts).toEqual(['node-3 at 36'])
  const old = new Cluster(3)
  await old.pass(watching(old), 40, but('node-2'))
  expect(old.starts).toEqual(['node-2 at 36'])
})

test('the heads of a lazy chain may rest for its interval without a restart', async () => {
  const cluster = new Cluster(3)
  cluster.lazy = true
  const looking = watching(cluster)
  await cluster.pass(looking, 59, () => false)
  await cluster.pass(looking, 1, () => true)
  await cluster.pass(looking, 59, () => false)
  expect(cluster.starts).toEqual([])
})

test('a host that does not answer is not awaited, but named', async () => {
  const cluster = new Cluster(5)
  cluster.of('node-5').active = null
  const looking = watching(cluster)
  await cluster.pass(looking, 100, () => true)
  expect(cluster.starts).toEqual([])
  expect(looking.healer.givenUp()).toEqual({ 'node-5': 'its host does not answer' })
})

test.each([
  [false, 41],
  [true, 101],
])('a leader that makes no block is restarted after its waits; lazy: %s', async (lazy, second) => {
  const cluster = new Cluster(3)
  cluster.lazy = lazy
  const looking = watching(cluster)
  await cluster.pass(looking, second + 5, () => false)
  expect(cluster.starts.filter((start) => start.startsWith('node-2'))).toEqual([`node-2 at ${second}`])
  expect(cluster.starts[0]).toBe(`node-2 at ${second}`)
  await cluster.pass(looking, 30, () => true)
  expect(looking.healer.givenUp()).toEqual({})
})
