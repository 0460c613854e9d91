import { expect, test } from 'vitest'
import { parseSwitchState } from '../../src/steps/upgrade/switch-unit.ts'

test('a damaged state of the switch is no stage', () => {
  expect(parseSwitchState('trying 7 9 ab12')).toEqual({ stage: 'trying', before: 7, after: 9, tried: 'ab12' })
  for (const text of ['', '\0\0\0', 'try 7 9', 'new 7', 'new x y']) expect(parseSwitchState(text)).toBeNull()
})
