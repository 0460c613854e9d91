import { expect, test } from 'vitest'
import { findGaps, stallMs } from '../../src/chain/gaps.ts'
import type { MemberStatus } from '../../src/cluster/members.ts'
import { incidentRows, restartsSince } from '../../src/run/window/incidents.ts'

/** A chain of one block a second, with these pauses after these heights. */
const chainWith = (pauses: ReadonlyMap<number, number>) => {
  const asked: number[] = []
  const timeOf = async (height: number) => {
    asked.push(height)
    return height * 1_000 + [...pauses].reduce((sum, [after, ms]) => sum + (after < height ? ms : 0), 0)
  }
  return { asked, timeOf }
}
const pace = { blockTimeMs: 1_000 }

test('every stall is found, wherever it lies, and nothing else', async () => {
  let seed = 57
  const below = (max: number) => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed % max
  }
  for (let round = 0; round < 200; round++) {
    const blocks = 2 + below(200_000)
    const pauses = new Map(
      Array.from({ length: below(8) }, () => [
        1 + below(blocks - 1),
        below(2) * below(120_000) + below(3_000),
      ]),
    )
    const { stalls, unread } = await findGaps(chainWith(pauses).timeOf, 1, blocks, pace)
    const wanted = [...pauses].filter(([, ms]) => ms + 1_000 > stallMs(pace)).sort(([a], [b]) => a - b)
    expect(stalls.map((one) => [one.lastHeight, one.firstBlockTimeMs - one.lastBlockTimeMs - 1_000])).toEqual(
      wanted,
    )
    expect(unread).toBe(0)
  }
})

test('a day without a stall costs two questions, and a lazy chain may rest', async () => {
  const { asked, timeOf } = chainWith(new Map())
  await findGaps(timeOf, 1, 86_400, pace)
  expect(asked).toHaveLength(2)
  const lazy = chainWith(
    new Map([
      [3, 59_000],
      [5, 90_000],
    ]),
  )
  const { stalls } = await findGaps(lazy.timeOf, 1, 9, { ...pace, lazyIntervalMs: 60_000 })
  expect(stalls.map(({ lastHeight }) => lastHeight)).toEqual([5])
})

test('blocks that cannot be read are counted, not taken for punctual', async () => {
  const gaps = await findGaps(
    async (height) => (height === 1 || height === 100 ? height * 2_000 : null),
    1,
    100,
    pace,
  )
  expect(incidentRows({ blocksUnread: gaps.unread })).toEqual([
    ['not searched', '99 blocks may hide further stalls'],
  ])
})

const running = (invocation: string, restarts: number, reason: string | null = null) =>
  [
    { host: { spec: { name: 'n' } }, unit: { active: 'active', invocation, restarts }, reason },
  ] as unknown as MemberStatus[]

test.each([
  ['the same process', running('a', 2), running('a', 2), 0],
  ['three restarts by systemd', running('a', 2), running('b', 5), 3],
  ['one by hand, then one by systemd', running('a', 2), running('b', 1), 2],
  ['the sequencer has become a member', running('a', 0, 'noRaft'), running('b', 0), 0],
  ['a new member has ended twice', [], running('b', 2), 2],
])('restarts: %s', (_, before, now, count) => {
  const first = restartsSince(undefined, before)
  expect(first.restarts).toEqual({})
  expect(restartsSince(first.processes, now).restarts).toEqual(count === 0 ? {} : { n: count })
})
