// A block that no blob can hold. The log lines are the real node's.

import { expect, test } from 'vitest'
import { findOversized, type Oversized } from '../../src/chain/da/oversized.ts'
import { summaryOf } from '../../src/check/inspect/standing.ts'
import { noBlockFindings } from '../../src/check/preflight/no-block.ts'
import { judge } from '../../src/check/verdict.ts'
import { transactionBytesMax } from '../../src/evnode/blob-limit.ts'
import type { NodeConfig } from '../../src/evnode/config/config.ts'
import { explainError } from '../../src/evnode/log/errors.ts'
import { readLog } from '../../src/evnode/log/logs.ts'
import type { Host } from '../../src/step-kit/step.ts'
import type { RepairFacts } from '../../src/steps/repair/facts.ts'
import { inspectDamage } from '../../src/steps/repair/inspect.ts'
import type { RepairContext } from '../../src/steps/repair/sides.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'
import { type Changes, foundWith, is, noBlock, on, snapshotWith } from './snapshot.ts'

const error =
  'unrecoverable error: no data items fit within max blob size: single item exceeds DA blob size limit: item size 5243012 exceeds max 5242880'
const line = (second: number, fields: object) =>
  `${1_799_100_000 + second}.000000 node testapp[1]: ${JSON.stringify(fields)}\n`
const givesUp = (second: number, item = 'Data') =>
  line(second, {
    error,
    message: `CRITICAL: ${item} exceeds DA blob size limit - halting to prevent live lock`,
  }) + line(second + 1, { error: 'leader lock lost', message: 'node error' })
const submits = (second: number, itemType: string) =>
  line(second, { itemType, count: 1, message: 'successfully submitted items to DA layer' })

/** A node's log, and its submitted height unless its RPC is closed. */
type Node = readonly [log: string, submitted?: number]

/** Block N is of second N. Blocks 8, 14, 15 and 40 have transactions. */
function cluster(...all: readonly Node[]) {
  const nodes = all.map(([log], k): Host => {
    const spec = { ...nodeIn('/d'), name: `node-${k + 1}` }
    return {
      spec,
      remote: recording(spec.name, ({ argv }) => ({ stdout: argv.join().includes('journalctl') ? log : '' })),
    }
  })
  let nowMs = 0
  const block = (height: number) => ({
    header: { timeNs: BigInt(1_799_100_000 + height) * 10n ** 9n },
    transactionCount: Number([8, 14, 15, 40].includes(height)),
  })
  const rpc = (host: Host) => {
    const submitted = all[nodes.indexOf(host)]?.[1]
    const answer = (value: unknown) => (submitted === undefined ? { kind: 'closed' } : { kind: 'ok', value })
    return {
      state: async () => ({ kind: 'closed' }),
      counter: async () => answer(submitted),
      block: async (height: number) => answer(block(height)),
    }
  }
  const context = {
    nodes,
    rpc,
    asked: { node: 'node-1', without: [] },
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
    signal: new AbortController().signal,
  } as unknown as RepairContext
  return { context, nodes, first: nodes[0] ?? expect.fail('no node') }
}

function found(...all: readonly Node[]) {
  const { context, nodes } = cluster(...all)
  return findOversized(context, nodes)
}

test("the block is the first with transactions that waits, whatever a follower's older counter says", async () => {
  const block = { item: 'data', error, nodes: ['node-2'], height: 14 }
  expect(await found(['', 5], [givesUp(20) + submits(22, 'header'), 11])).toEqual(block)
  expect(await found(['', 5], [givesUp(20)])).toEqual({ ...block, height: null })
  expect(await found([givesUp(20, 'Header'), 11])).toMatchObject({ item: 'header', height: 12 })
})

test('an error that is still in a log does not count once the block is submitted', async () => {
  expect(await found([givesUp(20), 11], [submits(25, 'data')])).toBeNull()
  expect(await found([givesUp(20), 30])).toBeNull()
  const later = (second: number) => line(second, { height: 9, message: 'syncing block' })
  const hasOversized = (log: string) => summaryOf(readLog(log)).hasOversized
  expect([100, 400].map((second) => hasOversized(givesUp(20) + later(second)))).toEqual([true, undefined])
})

test('check names it first, and advises neither a repair nor other timeouts', () => {
  const oversized: Oversized = { item: 'data', error, nodes: ['node-1'], height: 14 }
  const inTurn = [is(1, 'crashing'), on(2, { 'log.leadLostAgoMs': [1_000, 30_000, 60_000] })]
  const cures = (...changes: readonly Changes[]) =>
    judge(snapshotWith(...changes)).findings.map(({ cure }) => cure)
  expect(cures(...inTurn).join()).toMatch(/evha repair.*heartbeat_timeout/)
  for (const more of [[], [noBlock, is(3, 'waiting')], [is(3, 'stopped')]]) {
    expect(cures(...inTurn, ...more, { oversized }).join()).not.toMatch(/evha (repair|recover)|_timeout/)
    expect(judge(snapshotWith(...inTurn, ...more, { oversized })).cause).toMatchObject({
      id: 'block-too-large',
      what: "no blob can hold block 14: it needs 5243012 bytes, and the node's limit is 5242880",
      cure: expect.stringContaining('defaultMaxBlobSizeStr=6291456'),
    })
  }
})

test("a single sequencer's check names it too, and its last error does not blame the client", async () => {
  const { context, first } = cluster([givesUp(20), 11])
  const unit = { restarts: 2, active: 'active' }
  expect(await noBlockFindings(context, first, { blockTimeMs: 1_000 } as NodeConfig, 0, unit)).toMatchObject([
    { id: 'block-too-large', host: 'node-1', what: expect.stringContaining('block 14') },
  ])
  const last = `node stopped due to critical execution client failure: unrecoverable DA submission error: ${error}`
  expect(explainError(last)?.cause).toContain('larger than a blob')
})

test('repair refuses before it diagnoses the member', async () => {
  const { context, first } = cluster([givesUp(20)], [givesUp(30), 11], [''])
  await expect(inspectDamage(context, first, {} as RepairFacts['check'])).rejects.toThrow(
    'no blob can hold block 14',
  )
})

test('only an EVM chain that scrapes more often than it makes blocks gets the warning', () => {
  const warned = (scrapeIntervalMs: number, execution?: object) =>
    foundWith(
      on('*', {
        'settings.config.scrapeIntervalMs': scrapeIntervalMs,
        'settings.value.execution': execution,
      }),
    ).filter((one) => one.includes('block-too-large'))
  expect([warned(500, {}), warned(1_000, {}), warned(500)]).toEqual([
    ['warns block-too-large every node'],
    [],
    [],
  ])
})

test("the proxy's limit leaves room for what the real node has added, and for the highest block", () => {
  const [added, longerHeight] = [5_243_012 - 5_242_800, 8]
  const spare = 5_242_880 - transactionBytesMax('hosts-chain') - added - longerHeight
  expect([spare >= 0, spare < 32]).toEqual([true, true])
})
