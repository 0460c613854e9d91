import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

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
