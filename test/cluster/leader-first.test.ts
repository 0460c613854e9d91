import { expect, test } from 'vitest'
import { leaderFirst } from '../../src/cluster/stop/leader-first.ts'
import type { Host, StepContext } from '../../src/step-kit/step.ts'

/** Each host needs this long before its signal, and a node ends this long after it. */
const prepareMs = 300
const endMs = 5_000

/**
 * Stops three members. `leaders` say that they lead, a signal takes `signalMs` to send, and `down` has ended already. Returns when
 * each signal was sent.
 */
async function stopped(
  leaders: readonly string[],
  signalMs: number,
  down?: string,
): Promise<Record<string, number>> {
  let nowMs = 0
  const waiting: { atMs: number; wake: () => void }[] = []
  const sleep = (ms: number) => new Promise<void>((wake) => waiting.push({ atMs: nowMs + ms, wake }))
  const hosts = ['node-1', 'node-2', 'node-3'].map((name) => ({ spec: { name } }) as Host)
  const signalled: Record<string, number> = {}
  const raftNode = ({ spec: { name } }: Host) => ({
    kind: 'ok',
    value: { isLeader: leaders.includes(name) },
  })
  const context = {
    quorum: 2,
    now: () => nowMs,
    sleep,
    signal: new AbortController().signal,
    rpc: (host: Host) => ({ raftNode: () => Promise.resolve(raftNode(host)) }),
  } as unknown as StepContext
  let isOver = false
  const all = leaderFirst(context, hosts, async ({ spec }, inTurn) => {
    await sleep(prepareMs)
    if (spec.name === down) return
    await inTurn(() => {
      signalled[spec.name] = nowMs
      return sleep(signalMs)
    })
    await sleep(endMs)
  }).then(() => {
    isOver = true
  })
  while (!isOver) {
    await new Promise((resolve) => setImmediate(resolve))
    const next = waiting.sort((a, b) => a.atMs - b.atMs).shift()
    nowMs = Math.max(nowMs, next?.atMs ?? 0)
    next?.wake()
  }
  await all
  return signalled
}

test('the others get their signal right after the leader, long before it has ended', async () => {
  const { 'node-2': leader, ...others } = await stopped(['node-2'], 100)
  expect(leader).toBe(300)
  expect(Object.keys(others)).toHaveLength(2)
  for (const atMs of Object.values(others)) expect([400, 410]).toContain(atMs)
})

test('the others wait one second for a leader whose signal does not arrive', async () => {
  expect(await stopped(['node-2'], 9_000)).toEqual({ 'node-2': 300, 'node-1': 1_300, 'node-3': 1_300 })
})

test('the others do not wait for a leader that has ended meanwhile', async () => {
  const others = Object.values(await stopped(['node-2'], 9_000, 'node-2'))
  expect(others).toHaveLength(2)
  for (const atMs of others) expect([300, 310]).toContain(atMs)
})

test('without a node that says it leads, or with two, all are stopped at once', async () => {
  for (const leaders of [[], ['node-1', 'node-3']])
    expect(await stopped(leaders, 100)).toEqual({ 'node-1': 300, 'node-2': 300, 'node-3': 300 })
})
