import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { EvhaError } from '../../../../src/base/errors.ts'
import { type Counted, whoProduces } from '../../../../src/steps/shared/chain/producing.ts'
import type { Host, StepContext } from '../../../../src/steps/shared/step.ts'
import { recording } from '../../../remote/recording.ts'

/** The answers of a node; its height rises by `makes` with each question. */
interface Node {
  readonly is: 'active' | 'inactive' | 'unreached'
  readonly raft?: 'leads' | 'follows' | 'silent' | 'is elected' | 'is slow once'
  readonly makes?: number
}

const seen = (...nodes: readonly Node[]) => askedOf(nodes)

async function askedOf(nodes: readonly Node[], counted?: Counted) {
  let nowMs = Date.parse('2026-01-31T03:12:07.000Z')
  const heights = nodes.map(() => 100)
  const asked = nodes.map(() => 0)
  const hosts = nodes.map(({ is }, k) => {
    const name = `node-${k + 1}`
    const gone = new EvhaError({
      kind: 'unreachable',
      message: name,
      changedAnything: 'no',
      retryable: true,
      hint: '',
    })
    const remote = recording(name, ({ argv }) => {
      if (is === 'unreached') throw gone
      return { stdout: argv[0] === 'systemctl' ? `ActiveState=${is}\nInvocationID=abc\n` : '' }
    })
    return { spec: { name, unit: 'ev-node.service', raftDir: '/raft' }, remote } as unknown as Host
  })
  const context = {
    run: '',
    nodes: hosts,
    quorum: Math.floor(hosts.length / 2) + 1,
    source: hosts[0],
    signal: new AbortController().signal,
    now: () => nowMs,
    // A host that answers does so before this is over.
    sleep: async (ms: number) => {
      await setTimeout(ms / 20)
      nowMs += ms
    },
    rpc: (host: Host) => {
      const k = hosts.indexOf(host)
      const { raft, makes = 0 } = nodes[k] as Node
      return {
        state: () => {
          if (raft === 'silent') return Promise.resolve({ kind: 'closed', why: '' })
          heights[k] = (heights[k] ?? 0) + makes
          return Promise.resolve({ kind: 'ok', value: { lastBlockHeight: heights[k] } })
        },
        raftNode: () => {
          asked[k] = (asked[k] ?? 0) + 1
          const isLeader = raft === 'leads' || (raft === 'is elected' && asked[k] > 1)
          return Promise.resolve(
            raft === undefined
              ? { kind: 'noRaft' }
              : raft === 'silent' || (raft === 'is slow once' && asked[k] === 1)
                ? { kind: 'closed', why: '' }
                : { kind: 'ok', value: { isLeader, nodeId: '' } },
          )
        },
      }
    },
  } as unknown as StepContext
  return whoProduces(context, context.nodes, counted)
}

const down: Node = { is: 'inactive' }

test('the single sequencer, with the block that it made during the watch', async () => {
  expect(await seen({ is: 'active', makes: 1 }, down, down)).toMatchObject({
    by: 'single',
    node: 'node-1',
    height: 102,
    says: 'node-1 produces as the single sequencer, block 102',
  })
})

test('a sequencer without a new block does not count as producing', async () => {
  const { by, says } = await seen({ is: 'active' }, down, down)
  expect([by, says]).toEqual([
    'single',
    'node-1 runs as the single sequencer, and made no block in 3 s: its last one is 100',
  ])
})

test('a cluster, with its leader and the number of answers', async () => {
  const follows: Node = { is: 'active', raft: 'follows', makes: 1 }
  expect(await seen(down, { ...follows, raft: 'leads' }, follows)).toMatchObject({
    by: 'cluster',
    node: 'node-2',
    says: 'the cluster produces, block 102: 2 of 3 nodes answer as members, node-2 leads; out: node-1; no more may fail',
  })
})

test('a leader that is elected during the inspection is named, and one that stays unclear is not awaited', async () => {
  const follows: Node = { is: 'active', raft: 'follows', makes: 1 }
  expect(await seen(follows, { ...follows, raft: 'is elected' }, follows)).toMatchObject({ node: 'node-2' })
  expect(await seen(follows, follows, follows)).toMatchObject({ by: 'cluster', node: null })
})

test.each([
  ['all vote, one after a slow answer', 1, false, { raft: 'is slow once' }, 'healthy', 1],
  ['one is out', 1, false, { is: 'inactive' }, 'degraded', 0],
  ['no block comes', 0, false, {}, 'down', 1],
  ['a lazy chain rests', 0, true, {}, 'healthy', 1],
] as const)('the votes are counted: %s', async (_, makes, mayRest, third, state, spare) => {
  const follows: Node = { is: 'active', raft: 'follows', makes }
  const nodes = [{ ...follows, raft: 'leads' } as const, follows, { ...follows, ...third }]
  expect(await askedOf(nodes, { mayRest, isCluster: true })).toMatchObject({ state, spare })
})

test.each([
  ['all are stopped', ['inactive', 'inactive', 'inactive'], true, 'down'],
  ['one waits, and two hosts are off', ['active', 'unreached', 'unreached'], true, 'down'],
  ['a quorum may run unseen', ['inactive', 'unreached', 'unreached'], true, undefined],
  ['the chain was no cluster', ['inactive', 'inactive', 'inactive'], false, undefined],
] as const)('the state without a member that answers: %s', async (_, all, isCluster, state) => {
  const nodes = all.map((is) => ({ is, raft: 'silent' as const }))
  expect((await askedOf(nodes, { mayRest: false, isCluster })).state).toBe(state)
})

test('"nobody" needs an answer from every host', async () => {
  const waits: Node = { is: 'active', raft: 'silent' }
  expect(await seen(down, waits, down)).toMatchObject({
    by: 'nobody',
    says: 'nobody produces; node-2: the node runs and does not answer yet',
  })
  expect(await seen({ is: 'unreached' }, down, down)).toMatchObject({
    by: 'unknown',
    says: 'who produces is not known: no answer from node-1',
  })
})
