// The outcomes: the pace by the times in the blocks, and the verdict on each.

import { expect, test, vi } from 'vitest'
import { inspectOutcomes, isBad } from '../../src/check/inspect/outcomes.ts'
import { rosterOf } from '../../src/check/roster.ts'
import { clusterReport, shownReport } from '../../src/operate/check/cluster-report.ts'
import { fixableNow } from '../../src/operate/check/fix.ts'
import { blocks } from '../../src/step-kit/finding.ts'
import type { NodesContext } from '../../src/step-kit/step.ts'
import { checkText } from '../../src/ui/text/check.ts'
import { recording } from '../remote/recording.ts'
import { type Changes, clusterWith, foundWith, is, judged, on, snapshotWith } from './snapshot.ts'

/** So many blocks, with this time before each. */
type Stretch = readonly [count: number, ms: number]

interface Life {
  /** The cluster's first block. */
  readonly since?: number
  readonly ledFrom?: number
  readonly prunedBelow?: number
  readonly mayRest?: boolean
}

/** The finding on a chain with a block time of 1 s, and how many blocks that has cost. */
async function paceOf(stretches: readonly Stretch[], life: Life = {}) {
  const { since = 1, ledFrom, prunedBelow = 0, mayRest = false } = life
  const timesMs = [1.7e12]
  for (const [count, ms] of stretches)
    for (let k = 0; k < count; k++) timesMs.push((timesMs.at(-1) ?? 0) + ms)
  let read = 0
  const blockAt = (height: number) => {
    read += 1
    const ms = height < prunedBelow ? undefined : timesMs[height]
    return ms === undefined
      ? { kind: 'missing' }
      : { kind: 'ok', value: { header: { timeNs: `${ms}000000` } } }
  }
  const snapshot = snapshotWith(ledFrom === undefined ? {} : on(3, { 'log.ledFrom': ledFrom }))
  const log = '1700000000.1 host node[1]: {"level":"error","message":"slow write","error":"i/o timeout"}'
  const context = {
    signal: new AbortController().signal,
    now: () => 0,
    runbook: { traffic: { route: null } },
    rpc: () => ({ blocks: async (heights: readonly number[]) => heights.map(blockAt) }),
    nodes: snapshot.nodes.map(({ spec }) => ({
      spec,
      remote: recording(spec.name, ({ says }) => ({
        stdout: says.includes('since when') ? String(Math.floor((timesMs[since] ?? 0) / 1_000)) : log,
      })),
    })),
  } as unknown as NodesContext
  const roster = { ...rosterOf(snapshot), head: timesMs.length - 1 }
  vi.stubEnv('EVHA_ANY_PACE', undefined)
  const outcomes = await inspectOutcomes(context, roster, { blockTimeMs: 1_000, mayRest }).finally(() =>
    vi.unstubAllEnvs(),
  )
  const { findings, state } = judged({ ...snapshot, outcomes })
  return { finding: findings.find(({ id }) => id === 'blocks-slow'), state, read, outcomes }
}

const hour: Stretch = [3_600, 1_000]
const stalls = Array.from({ length: 5 }, (): Stretch[] => [
  [5, 1_000],
  [1, 9_000],
]).flat()

test.each<[string, readonly Stretch[], Life, string | undefined]>([
  ['nine blocks a minute', [hour, [12, 6_700]], {}, 'blocks'],
  ['just below two thirds', [hour, [60, 1_550]], {}, 'blocks'],
  ['just above two thirds', [hour, [60, 1_450]], {}, undefined],
  ['a stall after every fifth block', [hour, ...stalls, [1, 1_000]], {}, 'blocks'],
  [
    'a cluster that is slow after two minutes',
    [
      [120, 1_000],
      [15, 6_700],
    ],
    {},
    'blocks',
  ],
  ['a slow minute that ends with a stall', [hour, [35, 1_400], [1, 14_000], [2, 1_400]], {}, 'blocks'],
  [
    'a day that was slow for most blocks',
    [
      [900, 1_000],
      [1_500, 1_400],
      [40, 1_700],
    ],
    {},
    'blocks',
  ],
  ['twenty slow seconds', [hour, [4, 5_000]], {}, undefined],
  ['a failover of 50 s', [hour, [1, 50_000], [5, 1_000]], {}, undefined],
  ['a downtime of an hour', [hour, [1, 3_600_000], [2, 1_000]], {}, undefined],
  ['five failovers', [hour, ...stalls, [4, 1_000]], { ledFrom: 3_630 }, undefined],
  ['a minute after it has recovered', [hour, [12, 6_700], [60, 1_000]], {}, undefined],
  ['a lazy chain', [hour, [12, 6_700]], { mayRest: true }, undefined],
  ['a cluster that was always slow', [[3_600, 2_000]], {}, 'warns'],
  ['a cluster that is slower than its single sequencer', [hour, [100, 2_000]], { since: 3_601 }, 'warns'],
  ['a cluster that has pruned its earlier blocks', [hour, [30, 6_700]], { prunedBelow: 3_615 }, 'warns'],
  [
    'a cluster that was always slow, and is much slower now',
    [
      [3_600, 2_000],
      [20, 6_700],
    ],
    {},
    'blocks',
  ],
])('the pace: %s', async (_, stretches, life, level) => {
  const { finding, state, outcomes } = await paceOf(stretches, life)
  // A slow check measures again only what would let it exit 0.
  expect(isBad(outcomes)).toBe(level === 'blocks')
  expect([finding?.level, state]).toEqual([level, level === 'blocks' ? 'degraded' : 'healthy'])
})

test('a good pace costs two blocks', async () => {
  expect((await paceOf([hour])).read).toBe(2)
})

test("without a cause a slow pace quotes the leader's last error, and prints the hand-over", async () => {
  expect((await paceOf([hour, [12, 6_700]])).finding).toMatchObject({
    host: 'node-3',
    what: 'the cluster makes 9 blocks a minute, and usually 60',
    evidence: expect.stringMatching(
      /knows no cause; the leader node-3 last logged: slow write: i\/o timeout$/,
    ),
    cure: expect.stringMatching(/^evha restart RUNBOOK --leader node-1;/),
  })
})

const unserved = (...reached: string[]): Changes => ({
  outcomes: {
    slow: { value: null },
    unserved: { value: [{ proxy: 'proxy-1', seen: 'GET / got no answer', reached }] },
    leaderError: '',
  },
})
const closedLink = {
  route: {
    value: [
      blocks('proxy-link-closed', 'proxy-1', {
        what: 'it cannot reach node-3',
        why: '',
        cure: 'open the port',
        evidence: '',
      }),
    ],
  },
}

test.each<[string, readonly Changes[], string, RegExp]>([
  [
    'reaches only the followers',
    [unserved('node-1', 'node-2'), closedLink],
    'users-unserved',
    /--leader node-1$/,
  ],
  ['reaches nobody', [unserved(), closedLink], 'proxy-link-closed', /^open the port/],
  [
    'fails for no known cause',
    [unserved('node-1', 'node-2', 'node-3')],
    'users-unserved',
    /^read the proxy's log/,
  ],
])('the first command when a proxy %s', (_, changes, id, cure) => {
  const snapshot = snapshotWith(...changes)
  const verdict = judged(snapshot)
  expect(verdict).toMatchObject({ state: 'degraded', cause: { id, cure: expect.stringMatching(cure) } })
  expect(
    checkText(shownReport(clusterReport(clusterWith(), snapshot, verdict)), 200, undefined, true),
  ).toMatch(/^ {2}BAD +proxy-1: its proxy serves no request/)
})

test('no hand-over is printed beside a bare majority', () => {
  const { findings } = judged(snapshotWith(unserved('node-1'), closedLink, is(2, 'stopped')))
  expect(findings.find(({ id }) => id === 'users-unserved')?.cure).toBe('open the port')
})

test('a running member without its store is no spare vote', () => {
  expect(
    judged(snapshotWith(on(3, { 'settings.missingFiles': ['store', 'file genesis.json'] }))),
  ).toMatchObject({
    state: 'degraded',
    spare: 0,
    cause: {
      what: 'it runs, but could not start again without its store, genesis.json',
      cure: 'evha repair RUNBOOK node-3',
    },
  })
})

test('a file of which the guard has a copy is restored before its member is repaired', () => {
  const lost = on(3, { lostFiles: { value: [{ loss: 'cut', path: '/etc/default/node' }] } })
  for (const changes of [[lost], [lost, is(3, 'crashing')]])
    expect(judged(snapshotWith(...changes))).toMatchObject({
      spare: 0,
      cause: { id: 'start-files-lost', cure: expect.stringMatching(/^evha check RUNBOOK --fix/), fix: {} },
    })
})

test('no other fix of that host is applied before the restore', () => {
  const lost = on(3, { lostFiles: { value: [{ loss: 'cut', path: '/etc/default/node' }] } })
  const { findings } = judged(
    snapshotWith(lost, ...[2, 3].map((k) => on(k, { 'settings.guardDrift': '/guard.sh' }))),
  )
  expect(
    fixableNow(findings)
      .filter(({ fix }) => fix)
      .map(({ host, id }) => `${host} ${id}`),
  ).toEqual(['node-3 start-files-lost', 'node-2 guard-missing'])
})

test('a lost permit is never restored from a copy', () => {
  const { cause } = judged(
    snapshotWith(on(3, { lostFiles: { value: [{ loss: 'permit', path: '/p/raft' }] } })),
  )
  expect([cause?.cure, cause?.fix]).toEqual(['evha repair RUNBOOK node-3', undefined])
})

test('the printed hand-over passes over a member with a fault', () => {
  const faulty = on(1, { 'settings.guard.fault': 'da' })
  expect(judged(snapshotWith(unserved('node-1', 'node-2'), closedLink, faulty)).cause?.cure).toMatch(
    /node-2$/,
  )
})

test('an outcome that was not measured is not good', () => {
  for (const part of ['slow', 'unserved'])
    expect(foundWith({ [`outcomes.${part}`]: { unknown: 'no answer' } })).toEqual([
      'blocks not-checked every node',
    ])
})
