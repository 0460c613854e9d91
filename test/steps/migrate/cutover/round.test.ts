import { expect, test } from 'vitest'
import type { NodeStart } from '../../../../src/step-kit/facts.ts'
import { decide } from '../../../../src/steps/migrate/cutover/decide.ts'
import { measureAll, measureOnce, roundMaxMs } from '../../../../src/steps/migrate/cutover/round.ts'
import { atTheDecision, type Shown, started, warm } from './at-the-decision.ts'

test('each host is asked once', async () => {
  const { context, asked } = atTheDecision()
  await expect(measureAll(context)).resolves.toBe(0)
  expect(asked()).toEqual([1, 1, 1, 1, 1])
})

test.each<[string, Readonly<Record<string, Shown>>, RegExp]>([
  [
    'a permit of the old sequencer',
    { 'node-1': { permits: 'single durable\n' } },
    /^node-1: the permit for single mode/,
  ],
  ['the old sequencer, started again', { 'node-1': { active: 'active' } }, /^node-1: .* was started again/],
  ['another start of the old unit', { 'node-1': { invocation: 'x' } }, /^node-1: .* was started again/],
  [
    'a warm node that went down',
    { 'node-3': { active: 'failed' } },
    /^node-3: the waiting node did not stay up/,
  ],
  [
    'a warm node started by somebody else',
    { 'node-2': { invocation: 'x' } },
    /^node-2: the waiting node did not stay up/,
  ],
  [
    'a third one, which makes a quorum',
    { 'node-5': { active: 'active' } },
    /^node-5: .* runs, but evha did not start it/,
  ],
  ['a host rebooted', { 'node-4': { boot: 'x' } }, /^node-4: rebooted during the cutover/],
  [
    'a warm host without room',
    { 'node-2': { ground: 'free 1 /d/home\n' } },
    /^node-2: only 1 bytes are free/,
  ],
  [
    'a source without room for what is written after the decision',
    { 'node-1': { ground: 'free 1 /d/home\n' } },
    /^node-1: only 1 bytes are free/,
  ],
  [
    'a warm host that tells no room',
    { 'node-2': { ground: 'readonly /d/home\n' } },
    /^node-2: \/d\/home cannot be written/,
  ],
])('nothing is decided with %s', async (_what, other, why) => {
  await expect(measureAll(atTheDecision(other).context)).rejects.toThrow(why)
})

test('nothing is decided without the lock on the store', async () => {
  await expect(measureAll(atTheDecision({}, { guard: 'lost' }).context)).rejects.toThrow(
    'the process that held the lock on the store is gone',
  )
})

test('a round that was too slow is repeated, and finally refused', async () => {
  const { context, rounds } = atTheDecision({}, { tookMs: roundMaxMs + 1 })
  await expect(measureAll(context)).rejects.toThrow(/its results may be out of date/)
  expect(rounds()).toBe(6)
})

test('while the warm nodes start, the round leaves only them to the step that starts them', async () => {
  const coming = { warm, started: {}, isComing: () => true }
  const { context } = atTheDecision({ 'node-2': { active: 'activating', invocation: 'new' } })
  await expect(measureOnce(context, coming)).resolves.toBeUndefined()
  for (const other of [
    { 'node-1': { permits: 'single durable\n' } },
    { 'node-4': { active: 'active' } },
    { 'node-2': { boot: 'x' } },
    { 'node-3': { ground: 'free 1 /d/home\n' } },
  ])
    await expect(measureOnce(atTheDecision(other).context, coming)).rejects.toThrow()
})

test('a warm node that is already up is checked with the others', async () => {
  const { 'node-2': one } = started
  const half = {
    warm,
    started: { 'node-2': one as NodeStart },
    isComing: (name: string) => name === 'node-3',
  }
  const gone = { 'node-2': { active: 'failed' }, 'node-3': { active: 'activating' } }
  await expect(
    measureOnce(atTheDecision({ 'node-3': { active: 'activating' } }).context, half),
  ).resolves.toBeUndefined()
  await expect(measureOnce(atTheDecision(gone).context, half)).rejects.toThrow(
    'node-2: the waiting node did not stay up',
  )
})

test.each([
  [1_400, 0],
  [1_600, 1],
  [-1, 1],
])('after a round that is %i ms old, the decision makes %i more', async (ageMs, rounds) => {
  const decision = atTheDecision({}, { ageMs })
  await decide.apply(decision.context)
  expect(decision.rounds()).toBe(rounds)
})

test('a fresh round counts for the decision; one that grew old during the journal write is repeated', async () => {
  for (const [keptMs, rounds] of [
    [roundMaxMs, 0],
    [roundMaxMs + 1, 1],
  ] as const) {
    const decision = atTheDecision({}, { keptMs })
    await expect(decide.apply(decision.context)).resolves.toEqual({ decision: 'committed' })
    expect(decision.rounds()).toBe(rounds)
  }
  const gone = atTheDecision({ 'node-2': { active: 'failed' } }, { keptMs: roundMaxMs + 1 })
  await expect(decide.apply(gone.context)).rejects.toThrow('node-2: the waiting node did not stay up')
})
