// @module-tag safety
// The real engine, machine, steps and journal over simulated hosts, network, time and disk: docs/dev/simulation.md.
import { expect, test } from 'vitest'
import { isExhaustive, rotation } from '../rotation.ts'
import { type Counted, countInProcesses, told } from './batch.ts'
import { type Found, findPlanted } from './find-planted.ts'
import { simulate } from './simulate.ts'

const runs = isExhaustive ? 10_000 : 60

/** The runs of these seeds, after none of them broke a law. */
async function soundRuns(from: number): Promise<Counted> {
  const startedMs = performance.now()
  const counted = await countInProcesses(from, runs, 2)
  process.stdout.write(told(counted, (performance.now() - startedMs) / 1000))
  expect(counted.broken.map(({ seed, sentences }) => `seed ${seed}: ${sentences.join('; ')}`)).toEqual([])
  expect(counted.runs).toBe(runs)
  return counted
}

test(
  `${runs} seeds: one writer, no height signed twice, no block lost, a final state reached, the journal complete`,
  async () => {
    const counted = await soundRuns(1)
    // A simulation without faults would prove nothing.
    expect(Object.keys(counted.faults).length).toBeGreaterThan(10)
    expect(Object.keys(counted.states)).toEqual(expect.arrayContaining(['done', 'aborted', 'rolledBack']))
  },
  60 * 60_000,
)

const chosen = (1 + (rotation % 100_000)) * runs + 1

test(
  `the same for the seeds from ${chosen} on, which the commit chooses`,
  async () => {
    expect(Object.keys((await soundRuns(chosen)).faults)).not.toEqual([])
  },
  60 * 60_000,
)

test('a seed replays exactly: the same story, to the millisecond', async () => {
  const [one, other] = [await simulate({ seed: 11 }), await simulate({ seed: 11 })]
  const withoutNames = (story: readonly string[]) =>
    story.map((line) => line.replace(/simulated\/\d+/g, 'simulated'))
  expect(withoutNames(other.story)).toEqual(withoutNames(one.story))
})

/** It needs such a rare chain of events that some hundred seeds miss it. */
const rare = 'the rollback takes the store that was written last'

const tell = ({ name, seeds, why }: Found): boolean =>
  process.stdout.write(`${seeds === null ? 'NOT FOUND' : `seed ${seeds}`}: ${name}: ${why.slice(0, 160)}\n`)

// The limits are far more seeds than each bug needs, because every change of evha changes which seeds find it.
test(
  'each of ten planted bugs is found',
  async () => {
    const found = await findPlanted(200, tell, (name) => name !== rare)
    expect(found).toHaveLength(10)
    expect(found.filter(({ seeds }) => seeds === null).map(({ name }) => name)).toEqual([])
  },
  60 * 60_000,
)

test('the rare planted bug is found', { tags: 'shard-3', timeout: 60 * 60_000 }, async () => {
  expect(await findPlanted(4_000, tell, (name) => name === rare)).toMatchObject([
    { seeds: expect.any(Number) },
  ])
})
