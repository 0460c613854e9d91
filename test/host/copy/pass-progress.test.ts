import { expect, test } from 'vitest'
import { PassProgress } from '../../../src/host/copy/pass-progress.ts'

const mib = 1_048_576

test('each second a pass reports its progress, its speed and the remaining time', () => {
  let nowMs = 0
  const told: string[] = []
  const progress = new PassProgress({ now: () => nowMs, passing: (text) => told.push(text) }, 'copying', [
    30 * mib,
    10 * mib,
  ])
  nowMs = 500
  progress.moved(0, 2 * mib)
  expect(told).toEqual([])
  nowMs = 2_000
  progress.moved(1, 4 * mib)
  progress.moved(0, 6 * mib)
  expect(told).toEqual(['copying: 6.0 MiB of 40.0 MiB at 3.0 MiB/s, about 11.0 s left'])
  nowMs = 4_000
  progress.moved(0, 36 * mib)
  expect(told.at(-1)).toBe('copying: 40.0 MiB of 40.0 MiB at 10.0 MiB/s, about 1.0 s left')
})

test('the remaining time includes the digests and the sync of the last piece', () => {
  let nowMs = 0
  const told: string[] = []
  const progress = new PassProgress({ now: () => nowMs, passing: (text) => told.push(text) }, 'copying', [
    100 * mib,
  ])
  const copyUntil = (seconds: number) => {
    nowMs = seconds * 1_000
    progress.moved(0, seconds * mib)
  }
  copyUntil(50)
  const ended = progress.reading()
  copyUntil(55)
  ended()
  copyUntil(90)
  expect(told.at(-1)).toBe('copying: 90.0 MiB of 100.0 MiB at 1.0 MiB/s, about 15.0 s left')
})
