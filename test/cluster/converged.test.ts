// A cluster without a migration: only its hosts, a block and a few figures are known.

import { expect, test } from 'vitest'
import { WhyNot } from '../../src/base/why-not.ts'
import { type Expected, inspectCluster, waitUntilConverged } from '../../src/cluster/converged.ts'
import type { NodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { CommonContext, Host } from '../../src/step-kit/step.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

interface Member {
  height: number
  readonly leads?: boolean
  readonly active?: 'failed'
  readonly freeBytes?: number
  /** Its blocks differ from this one on. */
  readonly forksAt?: number
  /** It has pruned the blocks below this one. */
  readonly tail?: number
}

const expected: Expected = {
  quorum: 2,
  last: 100,
  noted: { height: 99, hash: 'hash 99' },
  blockTimeMs: 1_000,
  lazyMs: 0,
  client: null,
}

function clusterOf(...members: readonly Member[]) {
  let nowMs = 0
  const hosts = members.map(({ active = 'active', freeBytes = 1e12 }, k) => {
    const name = `node-${k + 1}`
    const remote = recording(name, ({ says }) => ({
      stdout: says.startsWith('read the state')
        ? `ActiveState=${active}\nInvocationID=abc\n`
        : `--\n--\n--\nfree ${freeBytes} /srv/home\n`,
    }))
    return { spec: { ...nodeIn('/srv'), name, unit: 'ev-node.service' }, remote } as unknown as Host
  })
  const context: CommonContext = {
    run: '',
    dryRun: false,
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms
    },
    tell: () => undefined,
    rpc: (host) => {
      const {
        height,
        leads = false,
        tail = 0,
        forksAt = Number.POSITIVE_INFINITY,
      } = members[hosts.indexOf(host)] as Member
      const hashOf = (at: number) => (at < forksAt ? `hash ${at}` : `fork ${at}`)
      const blockAt = (at: number) => ({
        header: { height: at, timeNs: String(at * 1_000_000_000), lastHeaderHash: hashOf(at - 1) },
        hash: hashOf(at),
      })
      return {
        state: async () => ({ kind: 'ok', value: { lastBlockHeight: height } }),
        raftNode: async () => ({ kind: 'ok', value: { isLeader: leads, nodeId: '' } }),
        block: async (at: number) =>
          at > height || at < tail ? { kind: 'missing' } : { kind: 'ok', value: blockAt(at) },
      } as unknown as NodeRpc
    },
  }
  return { context, hosts }
}

const look = (...members: readonly Member[]) => {
  const { context, hosts } = clusterOf(...members)
  return inspectCluster(context, hosts, expected)
}

test('all members serve the earlier chain, and it continues', async () => {
  expect(await look({ height: 103 }, { height: 103, leads: true }, { height: 102 })).toEqual({
    leader: 'node-2',
    voting: ['node-1', 'node-2', 'node-3'],
    head: 102,
    lastBlockTimeMs: 100_000,
    firstBlockTimeMs: 101_000,
  })
})

test.each<readonly [why: string, third: Member]>([
  ['node-3: ev-node.service is failed', { height: 0, active: 'failed' }],
  ['not every node has block 102 yet; the lowest head is 100', { height: 100 }],
])('what is still missing: %s', async (why, third) => {
  expect(await look({ height: 103 }, { height: 103, leads: true }, third)).toStrictEqual(new WhyNot(why))
})

test('a member with another chain is a contradiction, even as the leader', async () => {
  await expect(
    look({ height: 103 }, { height: 103, leads: true }, { height: 103, forksAt: 101 }),
  ).rejects.toThrow('node-3: block 101 has a different hash than on the other nodes')
  const other = { height: 103, forksAt: 99 }
  await expect(look(other, { ...other, leads: true }, other)).rejects.toThrow(
    'node-1: block 99 is not the one that was served before the stop',
  )
})

test('a missing member is awaited, and named in the end', async () => {
  const bootstrapAgain = () => Promise.resolve()
  const whole = clusterOf({ height: 103 }, { height: 103, leads: true }, { height: 102 })
  expect(await waitUntilConverged(whole.context, whole.hosts, { ...expected, bootstrapAgain })).toEqual({})
  const { context, hosts } = clusterOf(
    { height: 103 },
    { height: 103, leads: true },
    { height: 0, active: 'failed' },
  )
  expect(await waitUntilConverged(context, hosts, { ...expected, bootstrapAgain })).toMatchObject({
    'node-3': expect.stringMatching(/^ev-node.service is failed; restarted 2 times/),
  })
})

test('a long wait names the member and its full disk', async () => {
  const { context, hosts } = clusterOf(
    { height: 103 },
    { height: 103, leads: true },
    { height: 0, active: 'failed', freeBytes: 0 },
  )
  const waits: string[] = []
  const waitsFor = (what: string) => {
    waits.push(what)
    return () => undefined
  }
  await waitUntilConverged({ ...context, waitsFor }, hosts, { ...expected, bootstrapAgain: async () => {} })
  expect(waits).toContain(
    'node-3: ev-node.service is failed; the disk of node-3 is full: 0 bytes are free at /srv/home',
  )
})

test('pruned blocks need an earlier proof, and then the newest blocks must be the same', async () => {
  const pruning = { height: 200, tail: 180 }
  const proved = { lastBlockTimeMs: 1, firstBlockTimeMs: 2 }
  const again = (third: Member) => {
    const { context, hosts } = clusterOf({ ...pruning, leads: true }, pruning, third)
    return inspectCluster(context, hosts, { ...expected, proved })
  }
  expect(await look({ ...pruning, leads: true }, pruning, pruning)).toMatchObject({
    why: expect.stringContaining('does not give the blocks 99 to 102'),
  })
  expect(await again(pruning)).toMatchObject({ head: 200, ...proved })
  await expect(again({ ...pruning, forksAt: 150 })).rejects.toMatchObject({ kind: 'contradiction' })
})
