// docs/dev/faults.md names the tests for each row, and they must exist.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const page = readFileSync(join(import.meta.dirname, '..', 'docs', 'dev', 'faults.md'), 'utf8')

/** A name in the last column: a file of test/sim/days, or of another directory of test that the name contains. */
const fileOf = (name: string) =>
  join(import.meta.dirname, name.includes('/') ? '' : 'sim/days', `${name}.test.ts`)

test('each fault names tests that exist', () => {
  const rows = page
    .split('\n')
    .filter((line) => line.startsWith('| ') && !line.startsWith('| what goes wrong'))
  expect(rows.length).toBeGreaterThan(15)
  for (const row of rows) {
    const names = [...(row.split('|').at(-2) ?? '').matchAll(/`([^`]+)`/g)].map(([, name = '']) => name)
    expect(names, row).not.toEqual([])
    for (const name of names) expect(existsSync(fileOf(name)), `${name}: ${row}`).toBe(true)
  }
})
