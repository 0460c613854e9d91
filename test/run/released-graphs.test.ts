// Today's evha continues runs of released versions: each edge of their state machines exists today, and is tried in the
// same order.

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { edges } from '../../src/machine/graph.ts'
import { goesOnFrom } from '../../src/run/graph-hash.ts'
import { procedures } from '../../src/run/procedures/all.ts'

type Row = readonly [
  from: string,
  event: string,
  guard: string | null,
  to: string | null,
  irreversible: string | null,
]

const graphs = join(import.meta.dirname, '..', 'fixtures', 'graphs')
const rowsOf = (hash: string) =>
  JSON.parse(readFileSync(join(graphs, `${hash.slice(0, 12)}.json`), 'utf8')) as Row[]

/**
 * The edges by state and event, in the order in which they are tried. Their words may change, but not what is
 * irreversible.
 */
function tried(rows: readonly Row[]): Map<string, string[]> {
  const found = new Map<string, string[]>()
  for (const [from, event, guard, to, irreversible] of rows) {
    const key = `${from} on ${event}`
    const edge = `${guard ?? 'always'} -> ${to ?? 'stays'}${irreversible === null ? '' : ', for good'}`
    found.set(key, [...(found.get(key) ?? []), edge])
  }
  return found
}

const released = procedures.flatMap((procedure) =>
  procedure.releasedGraphs.map((hash) => [hash, procedure] as const),
)

test.each(released)('the graph %s is the one that was released', (hash) => {
  const text = rowsOf(hash)
    .map((row) => row.map((word) => word ?? '').join('|'))
    .sort()
    .join('\n')
  expect(createHash('sha256').update(text).digest('hex')).toBe(hash)
})

test.each(released)('today leads from each state of %s where it led', (hash, { machine }) => {
  const today = tried(
    edges(machine).map(
      ({ from, event, guard, to, irreversible }): Row => [from, event, guard, to, irreversible],
    ),
  )
  for (const [key, then] of tried(rowsOf(hash)))
    expect(today.get(key)?.slice(0, then.length), key).toEqual(then)
})

/** The tables of commit be8944d. When one changes, its digest must go into the `releasedGraphs` of its procedure. */
test.each([
  ['migrate', 'dc175cd0dbde1d947064d0629a9f5da9535a0460ee5832a21b7a14b4abc66f28'],
  ['bootstrap', 'e7f257ab2dfd373bb7b8761e26b27624f4bf2c2adcf0054cf4699148b05572fc'],
  ['restart', 'a78c378951589cfb7390ed67fd7fbaae5e13f1883c6ac083575c76581b579e43'],
  ['drill', 'ce8aa39ff51b3663bf072a1987f123d63464c172bcd9962bbfba026f60dd4723'],
  ['repair', '34895f0cbf9c3074077fcc2ac50ee4f88757cb2a2d9523e05b2a3fea4966631e'],
  ['replace', '7fc331ad28b60b1d4831da165ce30a35b36b8ada3d013c8f9738ddacd56e54dd'],
])('%s goes on from a run that be8944d began', (name, hash) => {
  const procedure = procedures.find((one) => one.name === name)
  expect(procedure !== undefined && goesOnFrom(procedure, hash)).toBe(true)
})
