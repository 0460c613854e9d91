// No dead end: with a minority of the hosts lost for good, the commands that evha prints lead from every state to a
// chain that produces, with no open run.
import { expect, test } from 'vitest'
import { isExhaustive, rotation } from '../rotation.ts'
import type { LoggedPoint } from './faults.ts'
import { later } from './later.ts'
import { followPrinted } from './printed.ts'

const minorities = [['node-1'], ['node-2'], ['node-3'], ['node-4', 'node-5'], ['node-1', 'node-2']]

/** Before its commit, a migration's source has the only store that counts: the chain needs that host. */
const needsSource = /^(preparePeers|copySigner|seedData|smoke|gate\.(cutover|commit)|window\.|commit\.decide)/

const isLast = (log: readonly LoggedPoint[], at: LoggedPoint, state: string) =>
  at === log.findLast((point) => point.state === state)

/** One point of each state in which hosts are changed, chosen by the commit. */
function sampled(log: readonly LoggedPoint[]): LoggedPoint[] {
  const states = [...new Set(log.map(({ state }) => state))].filter(
    (state) => !/^(begin|check|done)$/.test(state),
  )
  return states.flatMap((state, k) => {
    const points = log.filter((point) => point.state === state)
    return points[(rotation + k) % points.length] ?? []
  })
}

test.each(['migrate', ...later] as const)('%s', { tags: 'shard-3', timeout: 3_600_000 }, async (verb) => {
  const plain = await followPrinted({ verb, lost: [] })
  expect(plain.wrong).toEqual([])
  const wrong: string[] = []
  for (const [k, at] of sampled(plain.log).entries())
    for (const lost of minorities.filter(
      (_, i) => isExhaustive || i === (rotation + k) % minorities.length,
    )) {
      if (verb === 'migrate' && lost.includes('node-1') && needsSource.test(at.state)) continue
      // The recovery has recorded its block, so the lost host would be the sequencer of a finished run.
      if (verb === 'recover' && lost.includes('node-1') && isLast(plain.log, at, 'alone.block')) continue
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
