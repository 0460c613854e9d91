import { expect, test } from 'vitest'
import { wrap } from '../../src/ui/columns.ts'

test.each([
  ['then type `evha resume my-run` once more', '`evha resume my-run`'],
  ['read why: journalctl -u ev-node -n 20; then go on', 'journalctl -u ev-node -n 20'],
  ["  (umask 077; ssh a 'tar -cf - b' > a.tar)", "(umask 077; ssh a 'tar -cf - b' > a.tar)"],
])('the command in %j stays on one line at any width', (text, command) => {
  for (let width = 1; width < 60; width++) expect(wrap(text, width).join('\n')).toContain(command)
})

test('a sentence about evha is wrapped', () => {
  expect(wrap('evha restarts no node', 8)).toEqual(['evha', 'restarts', 'no node'])
})
