import { expect, test } from 'vitest'
import type { CommonContext, Host } from '../../../../src/step-kit/step.ts'
import type { MigrationFacts } from '../../../../src/steps/migrate/facts.ts'
import { onlyEmpty, onlyEmptyNotes } from '../../../../src/steps/migrate/gates/only-empty.ts'

/** One character a block: `x` has transactions, `.` has none, `?` does not come. The cluster's are `afterMs` apart. */
async function seen(before: string, after: string, afterMs = 1_000) {
  const chain = `.${before}${after}`
  let reads = 0
  const block = async (height: number) => {
    reads += 1
    if (chain[height] === '?') return { kind: 'missing' }
    const timeMs = Math.min(height, before.length) * 1_000 + Math.max(0, height - before.length) * afterMs
    const header = { height, timeNs: `${timeMs}000000` }
    return { kind: 'ok', value: { header, transactionCount: chain[height] === 'x' ? 2 : 0 } }
  }
  const context = { now: () => 0, rpc: () => ({ block }) } as unknown as CommonContext
  const cluster = { firstClusterHeight: before.length + 1, head: chain.length - 1 }
  return { found: await onlyEmpty(context, {} as Host, cluster), reads }
}

const [full, empty] = [(n: number) => 'x'.repeat(n), (n: number) => '.'.repeat(n)]

test.each<readonly [what: string, before: string, after: string, alarms: boolean]>([
  ['full before, empty after', full(50), empty(60), true],
  ['the old queue fills the first blocks', full(50), full(4) + empty(56), true],
  ['intake was held before the stop', full(50) + empty(4), empty(60), true],
  ['a transaction every five blocks', 'x....'.repeat(20), empty(60), true],
  ['transactions go on', full(50), `${empty(50)}x${empty(9)}`, false],
  ['idle before', empty(50), empty(60), false],
  ['a burst long before', full(20) + empty(30), empty(60), false],
  ['too rare to miss in this soak', `x${empty(13)}`.repeat(7), empty(60), false],
  ['a soak of one block', full(50), '.', false],
  ['the newest block does not come', full(50), `${empty(59)}?`, false],
])('%s', async (_, before, after, alarms) => {
  expect((await seen(before, after)).found !== null).toBe(alarms)
})

test('a lazy chain that falls back to its interval is noticed', async () => {
  expect((await seen(full(50), 'x.', 60_000)).found).toMatchObject({ blocksAfter: 1 })
})

test('a long chain costs a bounded number of reads, and the sentence has the figures', async () => {
  const { found, reads } = await seen(full(5_000), empty(5_000))
  expect(reads).toBe(110)
  const soak = { leader: 'node-2', ...(found === null ? {} : { onlyEmpty: found }) } as MigrationFacts['soak']
  expect(onlyEmptyNotes(soak)).toEqual([
    expect.stringMatching(
      /^10 of the last 10 blocks before .* last 100 blocks were empty .* the leader, node-2\./,
    ),
  ])
})
