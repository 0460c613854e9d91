// @module-tag safety
// The crash matrix on real processes. Its points come from runs without a fault on a lab, and each lab gets many
// strikes, one after the other. CI strikes a few cells of one way, which the commit chooses.
// With EVHA_TEST_TIER=exhaustive all are struck; then EVHA_MATRIX_SHARE=K/N strikes a part of the labs, EVHA_MATRIX_CELL=WORDS only cells
// with these words in their names, each on its own lab, EVHA_MATRIX_WAYS='restart,drill' only those procedures, and
// EVHA_MATRIX_LABS=N runs this many labs at once.
import { availableParallelism } from 'node:os'
import { expect, test } from 'vitest'
import { isExhaustive, rotation, someOf } from '../rotation.ts'
import { type Way, ways } from './cells.ts'
import { strikeMatrix } from './matrix.ts'

/** So many cells take one lab about a minute. */
const sampledCells = 8
/** A lab mostly waits, so one processor can serve this many. */
const labsPerProcessor = 3

function wantedWays(): readonly Way[] {
  const given = process.env['EVHA_MATRIX_WAYS']?.split(',')
  const unknown = given?.filter((one) => !(ways as readonly string[]).includes(one)) ?? []
  if (unknown.length > 0)
    throw new Error(`EVHA_MATRIX_WAYS has ${unknown.join(', ')}; there are ${ways.join(', ')}`)
  return given === undefined ? someOf(ways, 1) : ways.filter((way) => given.includes(way))
}

/** The share to strike and the choice among equal points; the choice changes with the commit, or with the share. */
function wanted(): { readonly share: number; readonly shares: number; readonly turn: number } {
  const given = process.env['EVHA_MATRIX_SHARE']
  const [share = 0, shares = 1] = (given?.split('/') ?? []).map(Number)
  if (!(share >= 0 && share < shares)) throw new Error('EVHA_MATRIX_SHARE is K/N, K from 0 to below N')
  return { share, shares, turn: given === undefined ? Math.floor(rotation / ways.length) : share }
}

test(
  'wherever real processes are struck: no height signed twice, the wanted end, a chain that continues, a complete journal',
  async () => {
    const { cells, struck, broken } = await strikeMatrix({
      ...wanted(),
      ways: wantedWays(),
      cellsMax: isExhaustive ? undefined : sampledCells,
      words: process.env['EVHA_MATRIX_CELL'],
      labs: Number(
        process.env['EVHA_MATRIX_LABS'] ?? (isExhaustive ? labsPerProcessor * availableParallelism() : 1),
      ),
      say: (text) => void process.stdout.write(`${text}\n`),
    })
    // The message has the story, because CI keeps only the end of its output.
    expect(broken, broken.join('\n')).toEqual([])
    // Now and then a run does not reach a point, because a look was not needed or a copy was already there.
    // A small sample may have two such points.
    expect(struck).toBeGreaterThanOrEqual(Math.max(1, Math.min(0.9 * cells, cells - 2)))
  },
  10 * 60 * 60_000,
)

test('evha is killed right after it has begun a hold: the hold ends, and the run reaches its end', {
  tags: 'shard-2',
  timeout: 600_000,
}, async () => {
  const { cells, struck, broken } = await strikeMatrix({
    share: 0,
    shares: 1,
    turn: 0,
    ways: ['migrate'],
    cellsMax: undefined,
    words: 'kill after it at migrate in window.stop, send "proxy: hold new requests at the proxy" (1)',
    labs: 1,
    say: (text) => void process.stdout.write(`${text}\n`),
  })
  expect({ struck, broken }).toEqual({ struck: cells, broken: [] })
  expect(cells).toBeGreaterThan(0)
})
