// The moment at which evha stops a producer, against a model of the node's submissions in virtual time.
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import {
  awaitMoment,
  type DaPause,
  isPaused,
  pauseAtRest,
  pauseLastsMs,
  resumingOnFailure,
} from '../../../src/chain/da/before-stop.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import type { NodesContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { type Answer, recording } from '../../remote/recording.ts'

/** A block each second. Headers take 7 s, and the node then rests for `daBatchMs`. No data is confirmed. */
function producer(
  beginMs: number,
  daBatchMs: number,
  transactionCount: number,
  pause: Answer,
  takesMs = 7_000,
  /** After so much of the pause a follower has included what was submitted. */
  readsMs = 0,
  /** The node has a way to DA that the pause misses. */
  leaks = false,
) {
  let nowMs = beginMs
  let pausedAtMs = Number.NaN
  const cycleMs = takesMs + daBatchMs
  const ok = <T>(value: T) => Promise.resolve({ kind: 'ok', value })
  const confirmedAt = (ms: number) => Math.floor((Math.floor((ms - takesMs) / cycleMs) * cycleMs) / 1_000)
  const holds = () => !leaks && (pause as { exitCode?: number }).exitCode !== 1 && nowMs >= pausedAtMs
  const rpc = {
    state: () => ok({ lastBlockHeight: Math.floor(nowMs / 1_000) }),
    block: (height: number) => ok({ transactionCount, header: { timeNs: `${height}000000000` } }),
    counter: (key: string) => {
      if (key === counterKeys.included) return ok(nowMs < pausedAtMs + readsMs ? 0 : confirmedAt(nowMs))
      return ok(
        key === counterKeys.submitted
          ? confirmedAt(holds() ? pausedAtMs : nowMs)
          : Math.floor(beginMs / 1_000) - 3,
      )
    },
  }
  const tasks: unknown[] = []
  const remote = recording('node-1', ({ argv }) => {
    tasks.push(argv[4])
    pausedAtMs = nowMs
    return pause
  })
  const host = { spec: nodeIn('/d'), remote }
  const told: string[] = []
  const context = {
    tell: (text: string) => told.push(text),
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
    rpc: () => rpc,
    nodes: [host, { spec: { ...host.spec, name: 'follower' }, remote: recording('follower', () => ({})) }],
  } as unknown as NodesContext
  const config = { daBatchMs, daBlockTimeMs: 6_000, blockTimeMs: 1_000, lazyMode: false }
  return {
    context,
    told,
    tasks,
    pause: (earlier?: DaPause) => pauseAtRest(context, host, config, 'followers', earlier),
    pausedAtMs: () => pausedAtMs,
    isPaused: () => isPaused(context, host),
    /** No header is under way now or in the next second. */
    restsAt: (ms: number) => ms % cycleMs >= takesMs && (ms % cycleMs) + 1_000 < cycleMs,
    isKnownToFollowers: () => confirmedAt(nowMs - 1_000) === confirmedAt(nowMs),
  }
}

const moments = Array.from({ length: 50 }, (_, k) => 1_000_000 + k * 1_370)

test.each([6_000, 60_000])(
  'with a batch delay of %i ms it pauses while no header is under way, and lets the followers read',
  async (daBatchMs) => {
    for (const beginMs of moments) {
      const node = producer(beginMs, daBatchMs, 3, {})
      const { atMs, lastly } = await node.pause()
      expect([atMs, await lastly.look(), node.told]).toEqual([node.pausedAtMs(), true, []])
      expect(node.restsAt(node.pausedAtMs()), `from ${beginMs}`).toBe(true)
      expect(node.context.now() - node.pausedAtMs()).toBeGreaterThan(6_000)
    }
  },
)

test.each([
  [20_000, 20_000],
  [Number.POSITIVE_INFINITY, 35_000],
])('a follower that needs %d ms to read DA gets %d ms', async (readsMs, waitedMs) => {
  const node = producer(1_000_000, 6_000, 3, {}, 7_000, readsMs)
  await node.pause()
  expect(node.context.now() - node.pausedAtMs()).toBe(waitedMs)
})

test.each([
  [{}, ['begin', 'end']],
  [{ exitCode: 1 }, ['begin']],
])('work that is interrupted ends the pause that it has begun (%o)', async (answer, tasks) => {
  const node = producer(1_000_000, 6_000, 3, answer)
  const interrupted = { ...node.context, signal: AbortSignal.abort() }
  const work = () => node.pause().then(() => Promise.reject(new Error('aborted')))
  await expect(resumingOnFailure(interrupted, work)).rejects.toThrow('aborted')
  expect(node.tasks).toEqual(tasks)
})

test('a host that cannot pause gets its stop in a rest that the followers know of', async () => {
  for (const beginMs of moments) {
    const node = producer(beginMs, 6_000, 3, { exitCode: 1 })
    const { atMs, lastly } = await node.pause()
    // The last transactions are sealed meanwhile.
    await node.context.sleep(beginMs % 7_000)
    await awaitMoment(node.context, lastly)
    expect([atMs, node.told]).toEqual([null, []])
    expect([node.restsAt(node.context.now()), node.isKnownToFollowers()], `from ${beginMs}`).toEqual([
      true,
      true,
    ])
  }
})

test.each([false, true])('a pause counts only while DA confirms nothing (it leaks: %s)', async (leaks) => {
  for (const beginMs of moments) {
    const node = producer(beginMs, 6_000, 3, {}, 7_000, 15_000, leaks)
    await awaitMoment(node.context, (await node.pause()).lastly)
    expect(node.isPaused()).toBe(!leaks)
    if (leaks) expect(node.restsAt(node.context.now()), `from ${beginMs}`).toBe(true)
  }
})

test('a chain without transactions waits for no rest', async () => {
  const node = producer(1_001_000, 6_000, 0, {})
  await node.pause()
  expect(node.pausedAtMs()).toBe(1_001_000)
})

test.each([
  ['has run out', (beginMs: number) => beginMs - 58_000],
  ['was not possible', () => null],
])('after an earlier pause that %s, the stop waits once, for a rest', async (_, atMs) => {
  for (const beginMs of moments) {
    const node = producer(beginMs, 6_000, 3, {})
    const { lastly } = await node.pause({ atMs: atMs(beginMs) })
    expect([node.context.now(), node.pausedAtMs()]).toEqual([beginMs, Number.NaN])
    await awaitMoment(node.context, lastly)
    expect(node.restsAt(node.context.now()), `from ${beginMs}`).toBe(true)
  }
})

test.each([{}, { exitCode: 1 }])('when no rest comes, the operator is told once (%o)', async (answer) => {
  const node = producer(1_010_000, 6_000, 3, answer, 194_000)
  await awaitMoment(node.context, (await node.pause()).lastly)
  expect(node.told).toEqual([expect.stringContaining('may publish them a second time')])
})

test('evha relies on a pause for less time than the host keeps it', () => {
  const [, seconds] = /^daPauseMax=(\d+)$/m.exec(withLibraries('. guard-pause-da.sh')) ?? expect.fail()
  expect(pauseLastsMs).toBeLessThan(1_000 * Number(seconds) - 2_000)
})
