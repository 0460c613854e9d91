// By default the stand-in takes as long as the real node, so that a window measured with it is realistic.
import { expect, test } from 'vitest'
import { standIn } from '../../conformance/subject.ts'
import { timingOf } from '../../conformance/timing.ts'

test('by default the first block comes seconds after the third start, as on the real node', async () => {
  const { stopMs, firstBlockMs } = await timingOf({ ...standIn, env: {} })
  // `script/bench node` compares both nodes. A busy machine takes longer, but never less than an election, a second
  // question to a peer and one block time.
  expect(firstBlockMs).toBeGreaterThan(2_000)
  expect(firstBlockMs).toBeLessThan(46_000)
  expect(stopMs).toBeGreaterThan(100)
  expect(stopMs).toBeLessThan(18_000)
})
