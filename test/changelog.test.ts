import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { acceptsRelease } from '../src/run/version.ts'

const releases = readFileSync(join(import.meta.dirname, '..', 'CHANGELOG.md'), 'utf8')
  .split(/^(?=## )/m)
  .slice(1)
  .map((release) => release.trimEnd().split('\n'))

test('the plans and rehearsals of each release still count, and those of an unknown one do not', () => {
  const versions = releases.map(([heading = '']) => heading.split(' ')[1] ?? '')
  expect([...versions, '9.9.9'].filter((version) => !acceptsRelease(version))).toEqual(['9.9.9'])
})
