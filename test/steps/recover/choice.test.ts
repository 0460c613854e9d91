import { expect, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import type { NodeAnswers } from '../../../src/cluster/single/ranking.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { chosenAmong, type Known } from '../../../src/steps/recover/choice.ts'

function chosen(stores: readonly number[], raftLog: number, more: Partial<Known> = {}) {
  const all = stores.map(
    (store, k): NodeAnswers => ({
      host: { spec: { name: `node-${k + 1}` } } as Host,
      store,
      why: '',
      logged: null,
      raftLog,
    }),
  )
  const source = all[0]?.host as Host
  return chosenAmong(
    { source, quorum: 2 },
    { answers: all, all, published: [], unseen: [], caught: undefined, ...more },
  )
}

test('after a fork the compared store continues, not the highest, and the operator is asked', () => {
  const caught = { epoch: 1, on: 'node-2', branches: ['one', 'two'] }
  expect(chosen([20, 10], 10, { caught }).ranked).toEqual({
    best: 'node-2',
    target: 10,
    heights: { 'node-1': 20, 'node-2': 10 },
  })
  expect(chosen([10, 20], 20, { caught }).unseen.map(({ what }) => what)).toEqual(['one', 'two'])
})

test('a state that was computed again counts as far as it has come', () => {
  const caught = (height: number, refused: string) => ({
    caught: { epoch: 1, on: 'node-2', recomputed: { height, refused } },
  })
  expect(chosen([20, 20], 23, caught(23, ''))).toMatchObject({
    ranked: { best: 'node-2', target: 23 },
    unseen: [],
  })
  expect(chosen([20, 20], 20, caught(18, 'invalid last app hash'))).toMatchObject({
    ranked: { target: 18 },
    unseen: [
      { what: expect.stringContaining('block 19 does not fit') },
      { what: expect.stringContaining('block 20 was signed') },
    ],
  })
})

test('the guard is the way to a block that only Raft logs have', () => {
  expect(chosen([20, 19], 23).unseen.map(({ cure }) => textOf(cure))).toEqual([
    expect.stringMatching(/evha abort.*evha check RUNBOOK --fix/),
  ])
  // One member of three takes no block from its log.
  expect(chosen([20], 23).unseen).toEqual([
    { what: expect.any(String), cure: expect.stringMatching(/bring one back$/) },
  ])
  expect(chosen([20, 19], 23, { published: [{ by: 'DA', height: 23 }] }).unseen).toMatchObject([
    { cure: expect.stringContaining('bring back') },
  ])
})
