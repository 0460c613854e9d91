import { expect, test } from 'vitest'
import type { Clock } from '../../src/run/clock.ts'
import { Forecast } from '../../src/run/window/forecast.ts'
import type { PredictedPart } from '../../src/step-kit/window-figures.ts'
import { viewIn } from '../machine/view-in.ts'

const part = (name: PredictedPart['name'], p50Ms: number): PredictedPart => ({
  name,
  p50Ms,
  p95Ms: p50Ms,
  source: 'default',
})
const parts = [part('stop', 500), part('height', 500), part('sync', 1_000), part('produce', 3_000)]

/** A clock that the test moves. */
function steppedClock() {
  let nowMs = 100_000
  const running = new Set<() => void>()
  const clock: Clock = {
    now: () => nowMs,
    sleep: () => Promise.resolve(),
    after: () => () => undefined,
    every: (_ms, run) => {
      running.add(run)
      return () => running.delete(run)
    },
  }
  const second = () => {
    nowMs += 1_000
    for (const run of running) run()
  }
  return { clock, second }
}

const view = (path: string, facts = {}) => viewIn(path, { weighCutover: { parts }, ...facts })

test('each second of the window shows its predicted end, beside the budget', () => {
  const { clock, second } = steppedClock()
  const told: string[] = []
  const forecast = new Forecast(clock, (text) => told.push(text))
  const window = { deadlineMs: 100_000 + 6_500, budgetMs: 6_500 }
  forecast.entered(view('window.stop'), window)
  second()
  expect(told.at(-1)).toBe('downtime budget: 1.0 s of 6.5 s used; first cluster block predicted at 5.0 s')
  // This part is two seconds late, so the end moves too. The budget counts only up to the decision, which still fits.
  second()
  second()
  expect(told.at(-1)).toBe('downtime budget: 3.0 s of 6.5 s used; first cluster block predicted at 7.0 s')
  for (const _ of [4, 5, 6]) second()
  expect(told.at(-1)).toBe(
    'downtime budget: 6.0 s of 6.5 s used; first cluster block predicted at 10.0 s, too late: at this pace the run goes back by itself',
  )
  forecast.entered(view('commit.start'), window)
  second()
  expect(told.at(-1)).toBe('downtime budget: 7.0 s of 6.5 s used; first cluster block predicted at 9.0 s')
  forecast.entered(view('commit.rest'), window)
  const before = told.length
  second()
  expect(told).toHaveLength(before)
})

test('the missing blocks of execution clients are predicted again after the chain has stopped', () => {
  const { clock, second } = steppedClock()
  const told: string[] = []
  const forecast = new Forecast(clock, (text) => told.push(text))
  const window = { deadlineMs: 120_000, budgetMs: 20_000 }
  const collectCutoverEvidence = { parts: [...parts, part('replay', 0)] }
  forecast.entered(view('window.prove', { weighCutover: collectCutoverEvidence }), window)
  second()
  expect(told.at(-1)).toContain('first cluster block predicted at 4.0 s')
  const proveEqual = { replay: { blocks: 10, msPerBlock: 200, source: 'measured here' } }
  forecast.entered(view('window.warm', { weighCutover: collectCutoverEvidence, proveEqual }), window)
  second()
  expect(told.at(-1)).toContain('first cluster block predicted at 7.1 s')
})

test('before the stop the used budget is not called downtime', () => {
  const { clock, second } = steppedClock()
  const told: string[] = []
  new Forecast(clock, (text) => told.push(text)).entered(view('window.arm'), {
    deadlineMs: 120_000,
    budgetMs: 20_000,
  })
  second()
  expect(told.at(-1)).toContain('used to prepare the stop, and the chain is not down yet;')
})
