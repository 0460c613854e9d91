// An operator searches the table for the words on the screen, so each quotation must be evha's own.
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { filesBelow } from './documented.ts'

const linesOf = (file: string) =>
  readFileSync(join(resolve(import.meta.dirname, '..'), file), 'utf8').split('\n')

/** `…` stands for a name or a number. */
const patternOf = (quoted: string) =>
  new RegExp(quoted.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll('…', '.+'))

test('evha prints every message that the table of symptoms quotes', () => {
  const quoted = linesOf('docs/troubleshooting.md').flatMap((row) =>
    [...(row.split('|')[1] ?? '').matchAll(/"([^"]+)"/g)].map(([, words = '']) => words),
  )
  const code = [...filesBelow('src', '.ts'), ...filesBelow('src', '.sh')]
    .flatMap(linesOf)
    .filter((line) => !/^\s*(\/[/*]|\*|#)/.test(line))
    .join('\n')
  expect(quoted.length).toBeGreaterThan(10)
  expect(quoted.filter((words) => !patternOf(words).test(code))).toEqual([])
})
