// The search of a recovery finds each guard that is taken out.
import { expect, test } from 'vitest'
import { act, type Effect, inspects } from '../../../src/machine/proof/effect.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'
import { type Recovered, recover } from '../../../src/machine/proof/recover.ts'

const brokenWith = (effects: Record<string, Effect<Recovered>>) =>
  proveMachine({ ...recover, effects: { ...recover.effects, ...effects } }, [5]).findings.map(
    ({ law }) => law,
  )

test('no path of a recovery is unsafe', () => {
  expect(brokenWith({})).toEqual([])
})

test('a ranking that does not ask DA starts the sequencer below a published block', () => {
  expect(brokenWith({ rankStores: inspects(() => [{ unseen: [] }]) })).toContain('belowHighest')
})

test('without the names of the lost hosts, a quorum of them may sign beside the sequencer', () => {
  const stopMembers: Effect<Recovered> = {
    ...(recover.effects['stopMembers'] as Effect<Recovered>),
    acts: [act('the members stop', (world, { run }) => [{ ...world, holder: run, members: 0 }])],
  }
  expect(brokenWith({ stopMembers })).toContain('twoWriters')
})
