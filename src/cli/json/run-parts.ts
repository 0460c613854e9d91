import * as z from 'zod'
import { stateRows } from '../../machine/graph.ts'
import type { Names } from '../../run/json/fields.ts'
import { procedures } from '../../run/procedures/all.ts'

const results = procedures.flatMap(({ machine }) =>
  stateRows(machine).flatMap((row) => row.outcome?.name ?? []),
)
const outcome = z
  .enum([...new Set([...results, 'waiting', 'interrupted', 'failed', 'suspended'])])
  .describe(
    'how the run stands or ended; `returned`: the old sequencer produces again after a failed attempt',
  )

const procedure = z.enum(procedures.map(({ name }) => name)).describe('what the run does')
const gate = z.enum([...new Set(procedures.flatMap(({ gates }) => gates))])

export const names: Names = { procedure, outcome, gate }
