// The crash matrix on real processes: docs/dev/simulation.md. One lab gets many strikes, one after the other.
// CI strikes five fixed cells. Each other set-up is a way through a procedure, whose points come from a run without a fault.

import { availableParallelism } from 'node:os'
import { expect, test } from 'vitest'
import { type Cell, places, ways } from '../crash/cells.ts'
import { strikeCells, strikeMatrix } from '../crash/matrix.ts'
import { sampleSeed, takesAll } from '../samples.ts'
import { chosenOf } from '../site/journey.ts'

/** So many cells take one lab about a minute. */
const sampledCells = 8
/** A lab mostly waits, so one processor can serve this many. */
const labsPerProcessor = 3

const byName = new Map(ways.map((way) => [way.replaceAll(' ', '-'), way]))

function wantedShare(): { readonly share: number; readonly shares: number } {
  const [share = 0, shares = 1] = (process.env['EVHA_MATRIX_SHARE']?.split('/') ?? []).map(Number)
  if (!(share >= 0 && share < shares)) throw new Error('EVHA_MATRIX_SHARE is K/N, K from 0 to below N')
  return { share, shares }
}

const [same, another] = places
const fixed = (
  [
    ['kill in the middle of it', 'copySigner', 'append', 'outcome copySigner', same],
    ['disk full on the workstation', 'seedData', 'append', 'outcome seedData', same],
    ['a second operator', 'smoke', 'append', 'intent smoke', another],
    ['kill after it', 'window.stop', 'send', 'proxy: hold new requests at the proxy', same],
    [
      'lost answer',
      'commit.decide',
      'answer',
      'node-1: decide: open -> committed, unless the source changed',
      same,
    ],
  ] as const
).map(
  ([kind, state, at, what, place]): Cell => ({
    goal: 'migrate',
    kind,
    place,
    point: { by: 'migrate', state, at, what, nth: 1 },
  }),
)

const chosen = chosenOf(['fixed', ...byName.keys()])

if (chosen.includes('fixed'))
  test('crash matrix (fixed): a migration reaches its end through five strikes', async () => {
    const { state, broken, struck, told } = await strikeCells('migrate', fixed)
    expect({ state, broken, struck: struck.length }, told.join('\n')).toEqual({
      state: 'done',
      broken: [],
      struck: fixed.length,
    })
  })

test.each(chosen.filter((name) => name !== 'fixed'))(
  'crash matrix (%s): no height signed twice, the wanted end, a chain that continues, a complete journal',
  async (name) => {
    const { cells, struck, broken } = await strikeMatrix({
      ...wantedShare(),
      turn: sampleSeed,
      ways: [byName.get(name) ?? expect.fail()],
      cellsMax: takesAll ? undefined : sampledCells,
      words: process.env['EVHA_MATRIX_CELL'],
      labs: Number(
        process.env['EVHA_MATRIX_LABS'] ?? (takesAll ? labsPerProcessor * availableParallelism() : 1),
      ),
      say: (text) => void process.stdout.write(`${text}\n`),
    })
    // The message has the story, because CI keeps only the end of its output.
    expect(broken, broken.join('\n')).toEqual([])
    // Now and then a run does not reach a point, because a question was not needed or a copy was already there.
    // A small sample may have two such points.
    expect(struck).toBeGreaterThanOrEqual(Math.max(1, Math.min(0.9 * cells, cells - 2)))
  },
  (takesAll ? 600 : 20) * 60_000,
)
