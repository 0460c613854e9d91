// Which store a single sequencer continues from, against nodes that only have counters and blocks, in virtual time.
import { expect, test } from 'vitest'
import { awaitMoment, isPaused, pauseAtRest } from '../../../src/chain/da/before-stop.ts'
import { untilFollowersRead } from '../../../src/chain/da/progress.ts'
import { finalityAtStop } from '../../../src/cluster/single/keep-finality.ts'
import { type NodeAnswers, rankedBy } from '../../../src/cluster/single/ranking.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import type { MigrationContext } from '../../../src/steps/migrate/facts.ts'
import { inspectFinality } from '../../../src/steps/migrate/rollback/finality.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

/** node-1 is the source. Headers are submitted up to 100, and both nodes are at block 110. */
const usual = {
  leader: 'node-2' as string | null,
  mayPause: true,
  data: 100,
  /** The blocks up to this one have transactions. */
  filledUpTo: 110,
  ofSource: 100,
  ofOther: 100,
  /** From the pause's last look to the stop. */
  sealsMs: 2_000,
  /** From then on the other node leads. */
  movesAtMs: Number.POSITIVE_INFINITY,
  isGuarded: false,
}
const pace = { daBatchMs: 6_000, daBlockTimeMs: 6_000, blockTimeMs: 1_000, lazyMode: false }

function cluster(changes: Partial<typeof usual>) {
  const all = { ...usual, ...changes }
  let nowMs = 0
  const ok = <T>(value: T) => Promise.resolve({ kind: 'ok', value })
  const hostOf = (name: string) => ({
    spec: { ...nodeIn('/d'), name },
    remote: recording(name, ({ argv }) =>
      argv.includes('show') && all.isGuarded
        ? { stdout: 'LoadState=loaded\nActiveState=active\nSubState=running\nMainPID=9\n' }
        : { exitCode: all.mayPause ? 0 : 1 },
    ),
  })
  const [source, other] = [hostOf('node-1'), hostOf('node-2')]
  const counters = (host: unknown): Record<string, number> => ({
    [counterKeys.submitted]: 100,
    [counterKeys.submittedData]: all.data,
    [counterKeys.included]: host === source ? all.ofSource : all.ofOther,
  })
  const context = {
    source,
    nodes: [source, other],
    quorum: 1,
    runbook: { chain: 'c' },
    facts: { stopSource: { height: 50 } },
    tell: () => undefined,
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
    rpc: (host: typeof source) => ({
      state: () => ok({ lastBlockHeight: 110 }),
      block: (height: number) =>
        ok({ transactionCount: Number(height <= all.filledUpTo), header: { timeNs: '0' } }),
      counter: (key: string) => ok(counters(host)[key]),
      raftNode: () => ok({ isLeader: (host.spec.name === all.leader) === nowMs < all.movesAtMs }),
    }),
  } as unknown as MigrationContext
  return { context, leader: all.leader === 'node-1' ? source : other, sealsMs: all.sealsMs }
}

const stores = (context: MigrationContext, ofOther = 110): NodeAnswers[] =>
  context.nodes.map((host) => {
    const [store, produced] = host === context.source ? [110, 50] : [ofOther, ofOther]
    return { host, store, why: '', logged: { highest: store, produced }, raftLog: store }
  })

const bestOf = (context: MigrationContext, readDa: readonly string[] | null, ofOther?: number) =>
  rankedBy(context, stores(context, ofOther), [{ height: 110, by: 'DA' }], [], readDa).ranked?.best

test.each<[string, string, Partial<typeof usual>]>([
  ['node-1', 'it has read all under a pause', {}],
  ['node-1', 'only empty blocks count as data above the headers', { data: 108, filledUpTo: 100 }],
  ['node-1', 'it leads', { leader: 'node-1', mayPause: false }],
  ['node-1', 'the leader is stuck', { mayPause: false, ofOther: 80 }],
  [
    'node-2',
    'a stuck source has just given it the lead',
    { leader: 'node-1', ofSource: 80, movesAtMs: 10_000 },
  ],
  ['node-2', 'the leader cannot pause', { mayPause: false }],
  ['node-2', 'the pause is over before the stop', { sealsMs: 60_000 }],
  ['node-2', 'the source is behind', { ofSource: 94 }],
  ['node-2', 'the last headers may be unread', { data: 94, ofSource: 94, ofOther: 94 }],
  ['node-2', 'the last data may be unread', { data: 104 }],
  ['node-2', "the source has counted another chain's blobs", { ofSource: 108 }],
])('the sequencer gets the store of %s when %s', async (best, _, changes) => {
  const { context, leader, sealsMs } = cluster(changes)
  const { lastly, readDa } = await finalityAtStop(context, leader, pace)
  await pauseAtRest(context, leader, pace, 'followers')
  if (lastly !== undefined) await awaitMoment(context, lastly)
  await context.sleep(sealsMs)
  expect(bestOf(context, (await readDa()) ?? null)).toBe(best)
})

test("a run that was interrupted in the stop takes the last leader's store", () => {
  expect(bestOf(cluster({}).context, null)).toBe('node-2')
})

test('no block is given up for finality', () => {
  expect(bestOf(cluster({}).context, ['node-2'], 109)).toBe('node-1')
})

test.each<[string, boolean, Partial<typeof usual>]>([
  ['a leader that cannot pause', false, { mayPause: false, ofSource: 80 }],
  ['a stuck leader', true, { ofOther: 80 }],
  ['a stuck leader whose guard hands over', false, { ofOther: 80, isGuarded: true, movesAtMs: 90_000 }],
  ['a stuck leader whose guard does not', true, { ofOther: 80, isGuarded: true }],
  ['a stuck source that leads', true, { leader: 'node-1', ofSource: 80 }],
  ['no leader, and a member that has read DA', false, { leader: null, ofSource: 80 }],
  ['no leader, and no member that has read DA', true, { leader: null, ofSource: 80, ofOther: 80 }],
])('with %s the gate names another way back: %s', async (_, warns, changes) => {
  const { rows, risk } = await inspectFinality(
    cluster(changes).context,
    { from: 1, upTo: 9, highest: 100 },
    0,
  )
  expect(risk?.name).toBe(warns ? 'finality' : undefined)
  expect(rows.join().includes('`evha recover RUNBOOK`')).toBe(warns)
})

/** node-2 submits in every DA block until it is paused. It counts one DA block later, and node-1, which polls, `lateMs`. */
function busyCluster(lateMs = 12_000) {
  const { context: still, leader } = cluster({})
  let pausedAtMs = Number.POSITIVE_INFINITY
  const submitted = (agoMs: number) => 100 + 6 * Math.floor(Math.min(still.now() - agoMs, pausedAtMs) / 6_000)
  const ok = <T>(value: T) => Promise.resolve({ kind: 'ok', value })
  const rpc = (host: typeof leader) => ({
    ...still.rpc(host),
    state: () => ok({ lastBlockHeight: 106 + Math.floor(still.now() / 1_000) }),
    block: (height: number) => ok({ transactionCount: 1, header: { timeNs: String(height * 1e9) } }),
    counter(key: string) {
      if (isPaused(still, leader)) pausedAtMs = Math.min(pausedAtMs, still.now())
      return ok(submitted(key !== counterKeys.included ? 0 : host === leader ? 6_000 : lateMs))
    },
  })
  return { context: { ...still, rpc } as unknown as MigrationContext, leader }
}

test('a rollback beside a follower that is never level waits four DA blocks at most, and keeps finality', async () => {
  const { context, leader } = busyCluster()
  const { lastly = expect.fail('no wait'), readDa } = await finalityAtStop(context, leader, pace)
  await pauseAtRest(context, leader, pace, 'followers')
  await awaitMoment(context, lastly)
  expect(context.now()).toBeLessThan(4 * pace.daBlockTimeMs + 1_000)
  expect(await readDa()).toEqual(['node-1', 'node-2'])
})

test('a recovery waits only briefly for such a follower, and counts it as caught up', async () => {
  const { context } = busyCluster()
  expect(await untilFollowersRead(context, context.nodes, [context.source], pace)).toEqual([])
  expect(context.now()).toBeLessThan(6 * pace.daBlockTimeMs)
})

test('a follower that stays further behind than its polls explain has not caught up', async () => {
  const { context } = busyCluster(30_000)
  expect(await untilFollowersRead(context, context.nodes, [context.source], pace)).toEqual(['node-1'])
})
