import { expect, test } from 'vitest'
import { readEnvironmentFile } from '../../src/evnode/unit/environment-file.ts'

const read = (text: string) => Object.fromEntries(readEnvironmentFile(text))

/** test/hosts/unit-words.ts tests the same forms with a real systemd. */
test.each([
  ['A=b', { A: 'b' }],
  ['  A = b c  \n', { A: 'b c' }],
  ['# A=1\n;B=2\nC=3', { C: '3' }],
  ['A=b # no comment', { A: 'b # no comment' }],
  ['A="b c "\nB=\' d"\'', { A: 'b c ', B: ' d"' }],
  ['A="a\\"b\\\\c\\$d\\e"', { A: 'a"b\\c$d\\e' }],
  ['A=a\\ \nB=c\\\nd', { A: 'a ', B: 'cd' }],
  ['A="two\nlines"\nB=1', { A: 'two\nlines', B: '1' }],
  ['A="a"b\'c\'', { A: "ab'c'" }],
  ['A=\nB=""', { A: '', B: '' }],
  ['export A=1\nA-B=2\n1A=3\nB=4', { B: '4' }],
  ['A=1\r\nB=2\r\n', { A: '1', B: '2' }],
  ['no setting\nA=1\nA=2', { A: '2' }],
  ['', {}],
])('%j', (text, variables) => {
  expect(read(text)).toEqual(variables)
})
