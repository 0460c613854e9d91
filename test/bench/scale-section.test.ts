import { expect, test } from 'vitest'
import { pageOf } from './page.ts'
import { type ScaleRound, scaleSection } from './scale-section.ts'
import { withOldSections } from './section.ts'

const round = (seen: Partial<ScaleRound>): ScaleRound => ({
  size: '4M',
  restarts: false,
  real: true,
  gapMs: 3_000,
  ownMs: 400,
  predictedMs: 4_000,
  seedMs: 2_000,
  memoryMb: 100,
  longestBeforeMs: 1_004,
  remainingError: null,
  sentAfterKill: null,
  voting: 3,
  forks: 0,
  copiedBytes: 0,
  ...seen,
})

test('a large store is held against the small one of its own kind, and a missed goal is marked', () => {
  const section = scaleSection([
    round({}),
    round({ restarts: true, ownMs: 500 }),
    round({ size: '20000', ownMs: 480, forks: 1 }),
    round({ size: '20000', restarts: true, ownMs: 480 }),
  ])
  expect(section).toContain('| own part: 20,000 files / 4 MB | <= 1.1 x | 1.20 x | **no** |')
  expect(section).toContain(
    '| own part: 20,000 files, restarted / 4 MB, restarted | <= 1.1 x | 0.96 x | yes |',
  )
  expect(section).toContain('| 3 of 4 | **no** |')
  expect(section).not.toMatch(/10 GB|error of the remaining time|after the kill/)
})

test('a killed copy that began again misses its goal', () => {
  const section = scaleSection([0.4, 1].map((sentAfterKill) => round({ size: 'killed', sentAfterKill })))
  expect(section).toContain('sent after the kill | <= 45 % | 100 % | **no** |')
})

test('the section stays in a new page of the comparison', () => {
  const section = scaleSection([round({})])
  expect(withOldSections(pageOf([]), section)).toContain(section)
})
