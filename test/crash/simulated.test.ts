// The crash matrix: evha writes a journal line, sends a command or gets an answer at each point of a migration, an
// abort in the window and a rollback. Every kind of fault that fits strikes there, and the run continues on the same
// and on another workstation. The points come from a run without a fault, so a new command is a new row. CI strikes a
// fixed sample.

import { expect, test } from 'vitest'
import { sampleSeed, takesAll } from '../samples.ts'
import { crashMatrix } from '../sim/matrix.ts'

/** One cell in this many. The number is a prime, so that a sample has every kind of fault. */
const every = takesAll ? 1 : 3_023

test(
  'wherever it is struck: one writer, no height signed twice, no block lost, a final state reached, the journal complete',
  async () => {
    const matrix = await crashMatrix({ every, first: sampleSeed % every })
    process.stdout.write(matrix.text)
    expect(matrix.broken).toEqual([])
    expect(matrix.cells).toBeGreaterThan(30)
  },
  4 * 60 * 60_000,
)
