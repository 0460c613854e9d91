import { expect, test } from 'vitest'
import { plannedFixLines } from '../../src/ui/text/fix.ts'

test('the list of fixes says what each is for, and has one line for a shell program', () => {
  const commands = ['chmod 600 /a', "sh -c 'set -eu\none\ntwo'"]
  expect(plannedFixLines([{ host: 'a', what: 'it is open', commands, undo: 'rm /b' }]).slice(1)).toEqual([
    '  a  it is open',
    '     chmod 600 /a',
    '     a shell program of 3 lines; `--fix --json` without `--yes` prints it',
    '     undo with: rm /b',
  ])
})
