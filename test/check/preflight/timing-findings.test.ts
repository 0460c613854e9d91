import { expect, test } from 'vitest'
import { timingFindings } from '../../../src/check/preflight/timing-findings.ts'

const asked = { heartbeatMs: 350, electionMs: 1_000, leaseMs: 175, sendMs: 200 }
const found = (timing: 'auto' | typeof asked, rttMs: number | null) =>
  timingFindings({ raft: { timing } } as Parameters<typeof timingFindings>[0], 'node-1', rttMs)

test('a lease that ends before the others can answer blocks, and evha chooses no such lease', () => {
  expect(found(asked, 240)).toMatchObject([{ level: 'blocks', what: expect.stringContaining('240 ms away') }])
  expect(found(asked, 100)).toEqual([])
  expect(found(asked, null)).toEqual([])
  expect(found('auto', 240)).toEqual([])
})
