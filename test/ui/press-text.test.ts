import { expect, test } from 'vitest'
import { viewOf } from '../../src/machine/decider.ts'
import { pressLines } from '../../src/ui/terminal/press-text.ts'
import { committed, opened, play, stopped, warm } from '../machine/walk.ts'

const at = (events: Parameters<typeof play>[0]) => viewOf(play(events))

test('before the window Ctrl-C finishes the step and stops there', () => {
  expect(pressLines('soon', 'Ctrl-C', at([]))).toEqual([
    'Ctrl-C: finishing "inspecting every host; nothing is changed", then stopping there; press Ctrl-C again to stop now',
  ])
  expect(pressLines('now', 'Ctrl-C', at([]))).toHaveLength(1)
  // A rehearsal has no resume.
  expect(pressLines('now', 'Ctrl-C', at([]), false)).toEqual(['Ctrl-C: stopping now'])
})

test.each([
  ['an open window', opened, 'turning back now', 'the dead-man switch of node-1'],
  ['a stopped chain', stopped, 'turning back now', 'the dead-man switch of node-1'],
  [
    'the commit gate',
    warm,
    'does not stop here; it goes on until the chain produces again',
    'the switches of the peers stop',
  ],
  [
    'the point of no return',
    committed,
    'does not stop here; it goes on until the cluster has made its first blocks',
    'if the majority still lacks a node, node-1 joins',
  ],
])('with %s it says what each choice means for the chain', (_name, events, goesOnTo, ifStopped) => {
  const [soon = '', again = ''] = pressLines('soon', 'Ctrl-C', at(events))
  expect(soon).toContain(goesOnTo)
  expect(again).toMatch(/^press Ctrl-C again to stop now: /)
  expect(again).toContain(ifStopped)
  expect(pressLines('now', 'Ctrl-C', at(events)).join('\n')).toContain(ifStopped)
})
