import { expect, test } from 'vitest'
import { doneFixLines, plannedFixLines } from '../../src/ui/text/fix.ts'

test('a fix for several hosts stands once, without its shell program', () => {
  const fix = { what: 'it is open', commands: ['chmod 600 /a', "sh -c 'set -eu\none\ntwo'"], undo: 'rm /b' }
  const planned = ['a', 'b'].map((host) => ({ ...fix, host }))
  expect(plannedFixLines(planned).slice(1)).toEqual([
    'a, b',
    '  it is open',
    '  chmod 600 /a',
    '  undo with: rm /b',
  ])
  expect(doneFixLines(planned.map((one, k) => ({ ...one, failed: k === 0 ? null : 'no' })))).toEqual([
    'fixed 1 of 2',
    'not fixed  b: it is open: no',
  ])
})
