// The real engine, machine, steps and journal over simulated hosts, network, time and disk: docs/dev/simulation.md.
import { expect, test } from 'vitest'
import { sampleSeed, takesAll } from '../samples.ts'
import { countInProcesses, told } from './batch.ts'
import { type Found, findPlanted } from './find-planted.ts'
import { simulate } from './simulate.ts'

const runs = takesAll ? 20_000 : 60
const from = sampleSeed * runs + 1

test(
  `${runs} seeds from ${from} on: one writer, no height signed twice, no block lost, a final state reached, the journal complete`,
  async () => {
    const startedMs = performance.now()
    const counted = await countInProcesses(from, runs, takesAll ? 2 : 1)
    process.stdout.write(told(counted, (performance.now() - startedMs) / 1000))
    expect(counted.broken.map(({ seed, sentences }) => `seed ${seed}: ${sentences.join('; ')}`)).toEqual([])
    expect(counted.runs).toBe(runs)
    // A simulation without faults would prove nothing.
    expect(Object.keys(counted.faults).length).toBeGreaterThan(10)
    expect(Object.keys(counted.states)).toEqual(expect.arrayContaining(['done', 'aborted', 'rolledBack']))
  },
  runs * 20_000,
)

test('a seed replays exactly: the same story, to the millisecond', async () => {
  const [one, other] = [await simulate({ seed: 11 }), await simulate({ seed: 11 })]
  const withoutNames = (story: readonly string[]) =>
    story.map((line) => line.replace(/simulated\/\d+/g, 'simulated'))
  expect(withoutNames(other.story)).toEqual(withoutNames(one.story))
})

const tell = ({ name, seeds, why }: Found): boolean =>
  process.stdout.write(`${seeds === null ? 'NOT FOUND' : `seed ${seeds}`}: ${name}: ${why.slice(0, 160)}\n`)

// The limits are far more seeds than each bug needs, because every change of evha changes which seeds find it.
test(
  'each of ten planted bugs is found',
  async () => {
    const found = await findPlanted(200, tell)
    expect(found).toHaveLength(10)
    expect(found.filter(({ seeds }) => seeds === null).map(({ name }) => name)).toEqual([])
  },
  60 * 60_000,
)
