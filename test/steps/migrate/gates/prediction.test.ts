import { expect, test } from 'vitest'
import type { SeenWindows } from '../../../../src/step-kit/window-figures.ts'
import type { MigrationFacts } from '../../../../src/steps/migrate/facts.ts'
import {
  predictWindow,
  replayInWords,
  sumP50,
  sumP95,
  withReplayLeft,
} from '../../../../src/steps/migrate/gates/prediction.ts'

const facts = {
  check: { blockTimeMs: 1_000 },
  smoke: { startMs: { 'node-1': 700, 'node-2': 900 } },
} as unknown as Partial<MigrationFacts>

const predict = (seen: readonly SeenWindows[]) =>
  predictWindow({ facts, seen }, { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 } })
const partOf = (seen: readonly SeenWindows[], name: string) =>
  predict(seen).find((part) => part.name === name)

test('every part names the origin of its figure', () => {
  expect(predict([]).map(({ name, p50Ms, source }) => [name, p50Ms, source])).toEqual([
    ['block', 120, 'default'],
    ['stop', 350, 'default'],
    ['height', 250, 'default'],
    ['sync', 160, 'measured here'],
    ['proof', 40, 'measured here'],
    ['warm', 900, 'measured here'],
    ['decision', 160, 'measured here'],
    ['produce', 3_100, 'default'],
  ])
})

test('a start that was not seen, because the run was interrupted, does not count as a start without time', () => {
  const unseen = {
    ...facts,
    smoke: { startMs: { 'node-1': 0, 'node-2': 0 } },
  } as unknown as Partial<MigrationFacts>
  const parts = predictWindow(
    { facts: unseen, seen: [] },
    { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 } },
  )
  expect(parts.find(({ name }) => name === 'warm')).toMatchObject({ p50Ms: 700, source: 'default' })
})

test("a rehearsal's time for the node counts more than the usual time, and less than this run's own", () => {
  const rehearsal: SeenWindows = { from: 'rehearsal', times: [{ stop: 900, produce: 2_000, sync: 5_000 }] }
  expect(partOf([rehearsal], 'stop')).toMatchObject({ p50Ms: 900, source: 'rehearsal' })
  // The rehearsal had other data.
  expect(partOf([rehearsal], 'sync')).toMatchObject({ p50Ms: 160, source: 'measured here' })
  const here: SeenWindows = { from: 'measured here', times: [{ stop: 400 }] }
  expect(partOf([here, rehearsal], 'stop')).toMatchObject({ p50Ms: 400, source: 'measured here' })
  expect(partOf([here, rehearsal], 'produce')).toMatchObject({ p50Ms: 2_000, source: 'rehearsal' })
})

test("a lazy chain's earlier wait for transactions is not predicted as an outage", () => {
  const seen: SeenWindows = { from: 'earlier run', times: [{ block: 80_000, produce: 93_000, stop: 400 }] }
  const lazily = {
    ...facts,
    check: { blockTimeMs: 1_000, lazyIntervalMs: 90_000 },
  } as unknown as Partial<MigrationFacts>
  const parts = predictWindow(
    { facts: lazily, seen: [seen] },
    { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 } },
  )
  expect(sumP95(parts)).toBeLessThan(10_000)
  expect(parts.find(({ name }) => name === 'stop')).toMatchObject({ p50Ms: 400, source: 'earlier run' })
})

test('the worst of several samples bounds p95 from below', () => {
  const times = [300, 310, 320, 330, 4_000].map((stop) => ({ stop }))
  const part = partOf([{ from: 'earlier run', times }], 'stop')
  expect(part?.p50Ms).toBe(320)
  expect(part?.p95Ms).toBeGreaterThanOrEqual(4_000)
})

test('p95 of the whole is between the sum of the medians and the sum of all p95', () => {
  const parts = predict([])
  expect(sumP50(parts)).toBe(5_080)
  expect(sumP95(parts)).toBeGreaterThan(sumP50(parts))
  expect(sumP95(parts)).toBeLessThan(parts.reduce((sum, { p95Ms }) => sum + p95Ms, 0))
})

test('the missing blocks of clients are a separate part, only on a chain with clients', () => {
  const parts = predictWindow(
    { facts, seen: [] },
    {
      roundMs: 40,
      pass: { lastPassMs: 180, manifestMs: 60 },
      replay: { blocks: 12, msPerBlock: 250, source: 'measured here' },
    },
  )
  expect(parts.find(({ name }) => name === 'replay')).toEqual({
    name: 'replay',
    p50Ms: 3_110,
    p95Ms: 110 + (12 + 2) * 300,
    source: 'measured here',
  })
  expect(sumP50(parts)).toBe(5_080 + 3_110)
  expect(partOf([], 'replay')).toBeUndefined()
})

test('at worst the slowest client leads', () => {
  const replay = { blocks: 12, msPerBlock: 40, slowMsPerBlock: 100, source: 'measured here' } as const
  const parts = predictWindow(
    { facts, seen: [] },
    { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 }, replay },
  )
  expect(parts.find(({ name }) => name === 'replay')).toMatchObject({
    p50Ms: 110 + 12 * 40,
    p95Ms: 110 + (12 + 2) * 100,
  })
})

test('a known rest of the replay replaces its prediction, and nothing else', () => {
  const replay = { blocks: 2, msPerBlock: 250, source: 'measured here' } as const
  const foretold = predictWindow(
    { facts, seen: [] },
    { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 }, replay },
  )
  const known = { ...replay, blocks: 12 }
  expect(sumP50(withReplayLeft(foretold, known)) - sumP50(foretold)).toBe(10 * 250)
  expect(withReplayLeft(foretold, undefined)).toBe(foretold)
  expect(withReplayLeft(predict([]), known)).toEqual(predict([]))
  expect(replayInWords(known)).toBe('12 blocks at most, about 3.1 s (measured here)')
  expect(replayInWords({ ...known, blocks: 0 })).toBe('nothing')
})

test('the list of all files is not predicted, because it is made before the stop', () => {
  const pass = { lastPassMs: 20_120, manifestMs: 20_000 }
  expect(predictWindow({ facts, seen: [] }, { roundMs: 40, pass })).toEqual(predict([]))
})

test.each([
  ['no earlier window', [], 6_000],
  ['a rehearsal, which had a new chain', ['rehearsal'], 6_000],
  ['a window of this chain, which has them already', ['earlier run'], 0],
] as const)('the openings of a store with many tables, after %s', (_what, sources, moreMs) => {
  const seen = sources.map((from) => ({ from, times: [{ stop: 400, warm: 600, produce: 2_000 }] }))
  const opening = { tables: 10_000, ms: 3_000, source: 'measured here', at: '' } as const
  const parts = predictWindow(
    { facts, seen },
    { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 }, opening },
  )
  expect(sumP50(parts) - sumP50(predict(seen))).toBe(moreMs)
})

test('a slow DA costs nine answers, or one when the members poll it', () => {
  const measured = { roundMs: 40, pass: { lastPassMs: 180, manifestMs: 60 }, daAnswerMs: 4_000 }
  const moreMs = (pollsDa: boolean) =>
    sumP50(predictWindow({ facts, seen: [] }, { ...measured, pollsDa })) - sumP50(predict([]))
  expect([moreMs(false), moreMs(true)]).toEqual([36_000, 4_000])
})
