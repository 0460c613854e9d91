import { expect, test } from 'vitest'
import { pageOf } from './page.ts'
import { type ScaleRound, scaleSection } from './scale-section.ts'
import { withOldSections } from './section.ts'

const round = (seen: Partial<ScaleRound>): ScaleRound => ({
  size: '4M',
  kind: 'again',
  turn: 1,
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
    round({ kind: 'restarted', ownMs: 500 }),
    round({ size: '20000', ownMs: 480, forks: 1 }),
    round({ size: '20000', kind: 'restarted', ownMs: 480 }),
  ])
  expect(section).toContain('| own part: 20,000 files, again / 4 MB, again | <= 1.1 x | 1.20 x | **no** |')
  expect(section).toContain(
    '| own part: 20,000 files, restarted / 4 MB, restarted | <= 1.1 x | 0.96 x | yes |',
  )
  expect(section).toContain('| 3 of 4 | **no** |')
  expect(section).not.toMatch(/\| 10 GB|: 10 GB|error of the remaining time|after the kill/)
})

test('a window is held against that of its own turn, so a machine that slows down is no cost of size', () => {
  const section = scaleSection([
    ...[400, 400, 400, 800, 800].map((ownMs, turn) => round({ turn, ownMs })),
    ...[420, 840, 840].map((ownMs, k) => round({ size: '10G', turn: k + 2, ownMs })),
  ])
  expect(section).toContain('| own part: 10 GB, again / 4 MB, again | <= 1.1 x | 1.05 x | yes |')
})

test('a ratio just above its goal is not rounded down to it', () => {
  const section = scaleSection([round({ ownMs: 1_000 }), round({ size: '10G', ownMs: 1_101 })])
  expect(section).toContain('| <= 1.1 x | 1.11 x | **no** |')
})

test('a killed copy that began again misses its goal', () => {
  const section = scaleSection([0.4, 1].map((sentAfterKill) => round({ size: 'killed', sentAfterKill })))
  expect(section).toContain('sent after the kill | <= 45 % | 100 % | **no** |')
})

test('the section stays in a new page of the comparison', () => {
  const section = scaleSection([round({})])
  expect(withOldSections(pageOf([]), section)).toContain(section)
})

test('first migrations are held against each other in pairs, too', () => {
  const section = scaleSection([
    ...[400, 800, 800].map((ownMs, turn) => round({ kind: 'first', turn, ownMs })),
    round({ size: 'others', kind: 'first', turn: 0, ownMs: 720 }),
  ])
  expect(section).toContain('no tables / 4 MB | <= 1.5 x | 1.80 x | **no** |')
})
