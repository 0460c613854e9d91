import { expect, test } from 'vitest'
import { warmUp } from '../../../src/evm/warm-up/warm-up.ts'
import type { NodeRpc } from '../../../src/evnode/rpc/rpc.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../../../src/steps/migrate/facts.ts'
import { executionHosts } from '../../steps/execution-hosts.ts'

interface World {
  /** The head of each peer's client at a time of the test's clock. */
  readonly client: (atMs: number) => number
  /** The head of each peer's full node. */
  readonly node: (atMs: number) => number | null
  /** The output of `systemctl show` and the log of a full node. */
  readonly unit?: (atMs: number) => string
}

/** A chain with a block a second from 100 on, a source and one peer. The clock moves during each sleep. */
async function following({ client, node, unit = () => 'ActiveState=active\n--\n' }: World) {
  let nowMs = 0
  const told: string[] = []
  const { context } = await executionHosts([{ head: () => 100 }, { head: () => client(nowMs) }])
  const asked: string[] = []
  const peers = context.peers.map((peer) => ({
    ...peer,
    remote: {
      ...peer.remote,
      run: (command: { says: string }) => {
        asked.push(command.says)
        return Promise.resolve({
          kind: 'finished' as const,
          exitCode: 0,
          stdout: unit(nowMs),
          stderr: '',
          truncated: false,
          durationMs: 1,
        })
      },
    },
  }))
  const heightOf = (host: Host) =>
    host.spec.unit.startsWith('evha-warm-up') ? node(nowMs) : 100 + Math.floor(nowMs / 1_000)
  const rpc = (host: Host) => ({
    state: () => {
      const height = heightOf(host)
      return Promise.resolve(
        height === null ? { kind: 'closed', why: '' } : { kind: 'ok', value: { lastBlockHeight: height } },
      )
    },
  })
  const facts = {
    check: { ...(context as MigrationContext).facts.check, blockTimeMs: 1_000 } as MigrationFacts['check'],
  }
  const more: Partial<MigrationContext> = {
    peers,
    facts,
    rpc: (host) => rpc(host) as unknown as NodeRpc,
    now: () => nowMs,
    sleep: (ms) => {
      nowMs += ms
      return Promise.resolve()
    },
    passing: (text) => told.push(text),
  }
  const all = { ...context, ...more } as MigrationContext
  return { context: all, told, asked, elapsedMs: () => nowMs }
}

/** One block in this many ms from block 0 on, never above the chain's head. */
const atPace = (msPerBlock: number) => (atMs: number) =>
  Math.min(Math.floor(atMs / msPerBlock), 100 + Math.floor(atMs / 1_000))

test('evha waits until clients are at the head, and keeps their pace for the prediction', async () => {
  const { context, told, elapsedMs } = await following({ client: atPace(100), node: atPace(100) })
  const warmed = await warmUp.follow(context)
  expect(warmed.msPerBlock).toBe(100)
  expect(warmed.heads['node-2']).toBeGreaterThanOrEqual(100)
  expect(elapsedMs()).toBeLessThan(15_000)
  expect(told.at(-1)).toMatch(
    /^execution clients follow: node-2 \d+ of \d+, 10\.0 blocks\/s, about \d+ s left$/,
  )
  expect(await warmUp.verify(context, warmed)).toMatchObject({ done: true })
})

test('a client at the head does not count while its full node is behind, because nothing would drive it further', async () => {
  const { context, elapsedMs } = await following({ client: atPace(1), node: atPace(200) })
  await warmUp.follow(context)
  expect(elapsedMs()).toBeGreaterThan(20_000)
})

test('a client without progress ends the wait after ten minutes, with the things to check', async () => {
  const { context, elapsedMs } = await following({ client: () => 7, node: atPace(10) })
  await expect(warmUp.follow(context)).rejects.toMatchObject({
    message: expect.stringMatching(
      /^node-2: its execution client has made no progress for 10 min \(block 7, /,
    ),
    hint: expect.stringContaining('journalctl -u evha-warm-up-ev-node.service'),
  })
  expect(elapsedMs()).toBeGreaterThanOrEqual(600_000)
})

test('a full node that exits at each start is found within seconds, with its last error and the cure', async () => {
  const log = `1764113000.5 host evm[1]: {"level":"error","error":"prevStateRoot mismatch at height 0","message":"node error"}\n`
  const unit = (atMs: number) =>
    `ActiveState=activating\nNRestarts=${7 + Math.floor(atMs / 3_000)}\n--\n${log}`
  const { context, elapsedMs } = await following({ client: () => 0, node: () => null, unit })
  await expect(warmUp.follow(context)).rejects.toMatchObject({
    message:
      'node-2: the full node that syncs its execution client exits at each start: prevStateRoot mismatch at height 0',
    hint: expect.stringMatching(/^initialize the client with the chain's genesis file .*`evha resume`$/),
  })
  expect(elapsedMs()).toBeLessThan(15_000)
})

test('evha waits for a full node that exited often and now makes progress', async () => {
  const late = (atMs: number) => (atMs < 20_000 ? 0 : 100 + Math.floor(atMs / 1_000))
  const unit = () =>
    'ActiveState=active\nNRestarts=40\n--\n1764113000.5 host evm[1]: panic: close of closed channel\n'
  const { context } = await following({ client: late, node: late, unit })
  await warmUp.follow(context)
})

test('a full node that is down is started again', async () => {
  const { context, asked } = await following({
    client: (atMs) => (atMs < 60_000 ? 0 : 160),
    node: (atMs) => (atMs < 60_000 ? null : 160),
    unit: () => 'ActiveState=inactive\n--\n',
  })
  await warmUp.follow(context)
  expect(asked).toContain('give the permit and start evha-warm-up-ev-node.service')
})

test('a verify after a crash accepts no unfinished client, and none that fell behind', async () => {
  const { context } = await following({ client: () => 50, node: () => 100 })
  expect(await warmUp.verify(context)).toMatchObject({ done: false })
  expect(await warmUp.verify(context, { msPerBlock: null, heads: {} })).toEqual({
    done: false,
    why: expect.stringMatching(/^node-2: its execution client is 1\d\d blocks behind the head$/),
  })
})

test('a verify at a moment when a client is late looks again, because the chain continues meanwhile', async () => {
  const late = (atMs: number) => (atMs < 3_000 ? 90 : 100 + Math.floor(atMs / 1_000))
  const { context } = await following({ client: late, node: late })
  expect(await warmUp.verify(context, { msPerBlock: null, heads: {} })).toMatchObject({ done: true })
})
