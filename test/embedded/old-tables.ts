import { expect } from 'vitest'
import type { Lab } from './lab.ts'

/** Gives the sequencer a longer chain: tables to which its database writes no more. */
export async function layOldTables(lab: Lab, tables: number): Promise<void> {
  const made = await lab.on(
    'node-1',
    `cd var/lib/ev-node/data && mkdir old && for k in $(seq ${tables}); do echo $k > old/$k.sst; done && touch -d '1 hour ago' old/*`,
  )
  expect(made.code, made.stderr).toBe(0)
}
