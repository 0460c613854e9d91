import { expect, test } from 'vitest'
import { drill } from '../../../src/machine/proof/drill.ts'
import type { OneByOne } from '../../../src/machine/proof/one-by-one.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'
import { restart } from '../../../src/machine/proof/restart/rolling.ts'
import type { Subject } from '../../../src/machine/proof/subject.ts'

test.each([restart, drill])('no path of the $name is unsafe', (subject) => {
  expect(proveMachine(subject).findings).toEqual([])
})

const takesDown: readonly (readonly [subject: Subject<OneByOne>, step: string])[] = [
  [restart, 'restartNode'],
  [drill, 'strikeNode'],
]

test.each(takesDown)('a $0.name that does not look who is away takes a second node down', (subject, step) => {
  const effect = subject.effects[step]
  if (effect === undefined) throw new Error(`there is no ${step}`)
  const blind = {
    ...effect,
    acts: [
      {
        says: 'the node goes down',
        to: (world: OneByOne) => (world.turn === 'untouched' ? [{ ...world, turn: 'down' as const }] : []),
      },
    ],
  }
  const { findings } = proveMachine({ ...subject, effects: { ...subject.effects, [step]: blind } }, [3])
  expect(findings.map(({ law }) => law)).toContain('quorumTaken')
})

test('finds a restart without its gate', () => {
  const effect = restart.effects['restartNode']
  if (effect === undefined) throw new Error('there is no restartNode')
  const early = {
    ...restart,
    effects: { ...restart.effects, layNew: { ...effect, done: () => [{ isNew: false }] } },
  }
  expect(proveMachine(early, [3]).findings.map(({ law }) => law)).toContain('ungatedEffect')
})
