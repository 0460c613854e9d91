// No dead end: with a minority of the hosts lost for good, the commands that evha prints lead from every state to a
// chain that produces, with no open run.
import { expect, test } from 'vitest'
import { sampleOf, sampleSeed, takesAll } from '../samples.ts'
import type { LoggedPoint } from './faults.ts'
import { isLater, later } from './later.ts'
import { followPrinted, sampled } from './printed.ts'

const minorities = [['node-1'], ['node-2'], ['node-3'], ['node-4', 'node-5'], ['node-1', 'node-2']]

/** No peer has key and store yet, or any more: the chain needs the source's disk, as it does without evha. */
const needsSource = /^(preparePeers|copySigner|seedData|abort\.tidy)$/

const isLast = (log: readonly LoggedPoint[], at: LoggedPoint) =>
  at === log.findLast(({ state }) => state === at.state)

test.each(['migrate', 'abort', 'rollback', ...later] as const)('%s', { timeout: 3_600_000 }, async (verb) => {
  const plain = await followPrinted({ verb, lost: [] })
  expect(plain.wrong).toEqual([])
  const wrong: string[] = []
  for (const [k, at] of sampleOf([...sampled(plain.log).entries()], 3))
    for (const lost of minorities.filter((_, i) => takesAll || i === (sampleSeed + k) % minorities.length)) {
      if (!isLater(verb) && lost.includes('node-1') && needsSource.test(at.state)) continue
      // The run has recorded its block, so the lost host would be the sequencer of a finished run.
      if (lost.includes('node-1') && /^(alone|rollback)\.block$/.test(at.state) && isLast(plain.log, at))
        continue
      // Two are no minority beside the node under repair, nor of the three old members of a replace.
      if (lost.length > 1 && (verb === 'repair' || (verb === 'replace' && lost.includes('node-1')))) continue
      const seen = await followPrinted({ verb, at, lost })
      if (seen.wrong.length > 0)
        wrong.push(
          `${lost.join(', ')} at ${at.state} ${at.nth}: ${seen.wrong.join('; ')}\n${seen.story
            .filter((line) => / evha( ends| refuses|:)|\$ evha/.test(line))
            .slice(-4)
            .join('\n')}`,
        )
    }
  expect(wrong).toEqual([])
})

test.each([
  ['bootstrap', 'chain.start', 'node-1', /^evha resume .*--lost node-1/],
  ['migrate', 'smoke', 'node-1', /^evha recover .*--lost node-1/],
  ['replace', 'cluster.see', 'node-2', /^evha recover .*--lost node-2/],
] as const)('%s is killed at %s, and %s is lost', async (verb, state, lost, way) => {
  const { wrong, typed } = await followPrinted({ verb, at: { state, nth: 1 }, lost: [lost] })
  expect(wrong).toEqual([])
  expect(typed.at(-1)).toMatch(way)
})

test.each([[['node-1', 'node-2', 'node-3']], [['node-2', 'node-3', 'node-4', 'node-5']]])(
  'without %j the chain is recovered, and no height is signed twice',
  async (lost) => {
    expect(await followPrinted({ verb: 'recover', lost })).toMatchObject({ wrong: [], typed: [] })
  },
)

test.each([
  ['replace', 'cluster.see', []],
  ['replace', 'cluster.see', ['node-5']],
  ['replace', 'cluster.join', []],
  ['bootstrap', 'chain.blocks', []],
  ['bootstrap', 'chain.blocks', ['node-1']],
] as const)('one abort completes a %s that was killed at %s, without %j', async (verb, state, lost) => {
  const { wrong, typed } = await followPrinted({ verb, at: { state, nth: 1 }, lost, first: 'evha abort' })
  expect({ wrong, typed }).toEqual({ wrong: [], typed: ['evha abort'] })
})

test.each([
  ['bootstrap', 'chain.start'],
  ['recover', 'alone.start'],
] as const)(
  'an abort of a %s at %s starts no signer, and prints the command that does',
  async (verb, state) => {
    const { wrong, typed } = await followPrinted({
      verb,
      at: { state, nth: 1 },
      lost: [],
      first: 'evha abort',
    })
    expect({ wrong, typed }).toEqual({
      wrong: [],
      typed: ['evha abort', expect.stringMatching(/^evha resume/)],
    })
  },
)
