import { expect, test } from 'vitest'
import { evidenceOf } from '../../src/run/evidence-of.ts'
import type { MigrationFacts } from '../../src/steps/migrate/facts.ts'

const wayBack = (facts: Partial<MigrationFacts>) =>
  evidenceOf(facts).find(({ title }) => title === 'the way back')?.rows ?? []

test('peers that a return did not reach are reported, until a later attempt commits', () => {
  const back: Partial<MigrationFacts> = { disarm: { unreached: ['node-2'] }, seeBlock: { height: 7 } }
  expect(wayBack(back)).toEqual([
    ['block of the single sequencer', '7'],
    ['members', expect.stringMatching(/^node-2: not reached/)],
  ])
  expect(wayBack({ ...back, decide: { decision: 'committed' } })).toEqual([
    ['block of the single sequencer', '7'],
  ])
  expect(wayBack({ disarm: {}, seeBlock: { height: 7 } })).toHaveLength(1)
})
