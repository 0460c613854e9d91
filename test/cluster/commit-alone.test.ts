import { expect, test } from 'vitest'
import { commitAlone } from '../../src/cluster/raft-state.ts'
import type { CommonContext } from '../../src/step-kit/step.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

/** A member whose Raft log cannot be read answers with these heights, and then with the last one; null is no answer. */
function commitsWith(heights: (number | null)[]): Promise<boolean> {
  let nowMs = 0
  const state = async () => {
    const lastBlockHeight = heights.length > 1 ? heights.shift() : heights[0]
    return lastBlockHeight === null ? { kind: 'timeout' } : { kind: 'ok', value: { lastBlockHeight } }
  }
  const remote = recording('node-1', () => ({ stdout: `6 ${btoa('no log')}\n` }))
  const context = {
    signal: new AbortController().signal,
    nodes: [],
    now: () => nowMs,
    sleep: async () => {
      nowMs += 10_000
    },
    rpc: () => ({ state }),
  } as unknown as CommonContext
  return commitAlone(context, [{ spec: nodeIn('/d'), remote }], 1_000)
}

test('an old block is no new one because a member did not answer at first', async () => {
  expect([await commitsWith([null, 50]), await commitsWith([null, 50, 52])]).toEqual([false, true])
})
