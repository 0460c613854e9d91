import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { acceptsRelease } from '../src/run/version.ts'

const releases = readFileSync(join(import.meta.dirname, '..', 'CHANGELOG.md'), 'utf8')
  .split(/^(?=## )/m)
  .slice(1)
  .map((release) => release.trimEnd().split('\n'))

test('each release of the changelog fits a screen of 80 x 24', () => {
  expect(releases.length).toBeGreaterThan(1)
  for (const lines of releases) {
    const rows = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 80)), 0)
    expect(rows, lines[0]).toBeLessThanOrEqual(24)
  }
})

test('the plans and rehearsals of each release still count, and those of an unknown one do not', () => {
  const versions = releases.map(([heading = '']) => heading.split(' ')[1] ?? '')
  expect([...versions, '9.9.9'].filter((version) => !acceptsRelease(version))).toEqual(['9.9.9'])
})
