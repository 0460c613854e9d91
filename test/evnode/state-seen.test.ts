import { expect, test } from 'vitest'
import type { LogEvent } from '../../src/evnode/log/logs.ts'
import { hasUsedItsState, refusedBlock, rejectedByClient } from '../../src/evnode/log/state-seen.ts'

const opens = (height: number): LogEvent => ({ kind: 'initialized', height })
const takes = (height: number): LogEvent => ({ kind: 'syncing', height, source: 'raft' })
const refuses: LogEvent = {
  kind: 'fatal',
  error: `invalid state detected (block-height 12, state-height 11) - block references do not match local state. Manual intervention required: invalid state\ninvalid last app hash - got: ${'2f'.repeat(9_000)}`,
}
const ended = [opens(10), takes(11), takes(12), refuses]

test('a refused block counts while the node is up again and tries it once more', () => {
  const refused = refusedBlock([...ended, opens(11), takes(12)])
  expect(refused).toMatchObject({
    height: 12,
    error: expect.stringContaining('invalid state: invalid last app hash'),
  })
  expect(refused?.error.length).toBeLessThan(400)
})

test('it no longer counts once the store has that block', () => {
  expect(refusedBlock([...ended, opens(9), takes(12), takes(13)])).toBeNull()
  expect(refusedBlock([...ended, opens(12)])).toBeNull()
})

test('one block since the start does not show that the state fits', () => {
  expect(hasUsedItsState([takes(9), takes(10), opens(10), takes(11)])).toBe(false)
  expect(hasUsedItsState([opens(10), takes(11), takes(11)])).toBe(false)
  expect(hasUsedItsState([opens(10), takes(11), takes(12)])).toBe(true)
})

test("a client's rejection counts until the node is past that block", () => {
  const again: LogEvent[] = [
    takes(12),
    { kind: 'fatal', error: 'invalid payload status' },
    opens(11),
    takes(12),
  ]
  expect([again, [...again, takes(13)], ended].map(rejectedByClient)).toEqual([
    'invalid payload status',
    null,
    null,
  ])
})
