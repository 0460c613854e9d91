import { usage } from '../../base/errors.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { type StateRow, stateRow } from '../../machine/graph.ts'
import type { Procedure } from '../procedure.ts'
import { procedures } from './all.ts'
import { migration } from './migrate.ts'

/** The procedure of a run, by its journal. */
export function procedureIn(records: readonly JournalRecord[]): Procedure {
  const [header] = records
  // The first evha versions had one procedure and did not name it.
  return procedureNamed((header?.type === 'header' ? header.procedure : undefined) ?? migration.name)
}

/** Throws EvhaError 'usage' for an unknown procedure. */
export function procedureNamed(name: string): Procedure {
  const found = procedures.find((one) => one.name === name)
  if (found !== undefined) return found
  throw usage(
    `this version of evha does not know the procedure ${JSON.stringify(name)} of this run`,
    'use the version of evha that began the run',
  )
}

/** The table's row for a state of a procedure. */
export const rowOf = (procedure: string, state: string): StateRow | undefined =>
  stateRow(procedureNamed(procedure).machine, state)
