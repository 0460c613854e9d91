import { expect, test } from 'vitest'
import { readLog } from '../../../../src/evnode/log/logs.ts'
import { done } from '../../../../src/step-kit/step.ts'
import { lastBlock } from '../../../../src/steps/migrate/cutover/last-block.ts'

const says = (height: number) =>
  `Error: failed to rollback ev-node state: current height ${height} is already less than or equal to rollback height 18446744073709551615`
const produced = (height: number) => `{"level":"info","height":${height},"txs":0,"message":"produced block"}`
const halted = '{"level":"info","message":"full node halted successfully"}'

const last = (log: readonly string[], storeSaid: string, served: number) =>
  lastBlock({ events: readLog(log.join('\n')), storeSaid, served })

test('a log up to the clean end shows the last block, without opening a store', () => {
  expect(last([produced(41), produced(42), halted], '', 41)).toEqual(done(42))
})

test('with a silent log the store shows it, also a block above the last served one', () => {
  expect(last([], says(43), 42)).toEqual(done(43))
  expect(last([], says(42), 42)).toEqual(done(42))
})

test.each([
  ['a log without a block', [halted], '', 42, /neither its log nor its store/],
  ['a log that breaks off', [produced(42)], '', 42, /ends abruptly after block 42/],
  ['a log without its last blocks', [produced(40), halted], '', 42, /ends with block 40.*served block 42/],
  ['a store that ends below what was served', [], says(41), 42, /ends with block 41.*RPC served block 42/],
  ['a store that ends below the log', [produced(43)], says(42), 42, /ends with block 42.*log names block 43/],
  ['a store that somebody holds', [], 'Cannot acquire directory lock on "/d".', 42, /holds the lock/],
  ['a store that says something else', [], 'no such file', 42, /no such file/],
])('%s does not show the last block', (_what, log, storeSaid, served, why) => {
  expect(last(log, storeSaid, served)).toEqual({ done: false, why: expect.stringMatching(why) })
})
