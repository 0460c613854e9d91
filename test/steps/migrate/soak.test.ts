// When the soak accepts that a chain continues: the heads before and after it, from nodes that may be silent.
import { expect, test } from 'vitest'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { soak } from '../../../src/steps/migrate/soak.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

type Heads = readonly (number | null)[]

/** The heads rise this many seconds after the start of the soak. */
interface Late {
  readonly blockAtS: number
  readonly isLazy: boolean
}

/** The soak of three members with these heads before and after it; null for a node that does not answer. */
async function soaked(before: Heads, after: Heads, late?: Late): Promise<string> {
  let heads = before
  let nowMs = 0
  const nodes = ['node-1', 'node-2', 'node-3'].map((name) => ({
    spec: { ...nodeIn('/d'), name },
    remote: recording(name),
  }))
  const context = {
    nodes,
    source: nodes[0],
    peers: nodes.slice(1),
    facts: {
      ...(late?.isLazy ? { check: { lazyIntervalMs: 90_000 } } : {}),
      proveEqual: { equal: ['node-2', 'node-3'] },
      verifyElection: { notVoting: {}, firstClusterHeight: 100 },
    },
    runbook: { window: { soakSeconds: 60 } },
    sleep: async (ms: number) => {
      nowMs += ms
      if (nowMs >= (late?.blockAtS ?? 0) * 1_000) heads = after
    },
    now: () => nowMs,
    tell: () => undefined,
    signal: new AbortController().signal,
    watched: async () => ({ daRead: true }),
    rpc: ({ spec }: Host) => ({
      namespace: async () => ({ kind: 'timeout', afterMs: 1 }),
      state: async () => {
        const height = heads[nodes.findIndex((node) => node.spec.name === spec.name)] ?? null
        return height === null
          ? { kind: 'timeout', afterMs: 1 }
          : { kind: 'ok', value: { lastBlockHeight: height } }
      },
    }),
  } as unknown as StepContext
  return soak.apply(context).then(
    () => 'goes on',
    (thrown: Error) => thrown.message,
  )
}

const standsStill = (height: number) => `no node made a block in 70 s; the lowest head is ${height}`

test.each<readonly [what: string, before: Heads, after: Heads, says: string]>([
  ['all have got blocks', [110, 110, 110], [170, 170, 169], 'goes on'],
  ['none has got one', [110, 110, 110], [110, 110, 110], standsStill(110)],
  ['none has got one; one was silent before', [110, null, 110], [110, 110, 110], standsStill(110)],
  ['none has got one; all were silent before', [null, null, null], [100, 100, 100], standsStill(100)],
  ['all have; one was silent before', [110, null, 110], [170, 170, 170], 'goes on'],
  [
    'one is silent in the end',
    [110, 110, 110],
    [170, null, 170],
    'node-2 does not answer; the chain is at 170',
  ],
  [
    'one does not follow',
    [110, 110, 110],
    [170, 170, 110],
    'node-3 took no block in 70 s, and stands at 110; the chain is at 170',
  ],
])('%s', async (_, before, after, says) => expect(await soaked(before, after)).toBe(says))

test('busy members that take their block a few seconds after the soak continue', async () =>
  expect(await soaked([110, 110, 110], [111, 111, 111], { blockAtS: 65, isLazy: false })).toBe('goes on'))

test('a lazy chain that makes a block after its interval continues, however short the soak', async () => {
  const [before, after] = [
    [110, 110, 110],
    [111, 111, 111],
  ]
  expect(await soaked(before, after, { blockAtS: 140, isLazy: true })).toBe('goes on')
  expect(await soaked(before, after, { blockAtS: 200, isLazy: true })).toBe(
    'no node made a block in 160 s; the lowest head is 110',
  )
})
