import { hash } from 'node:crypto'
import type { RunMachine } from '../machine/decider.ts'
import { graphText } from '../machine/graph.ts'
import type { Procedure } from './procedure.ts'

const hashes = new WeakMap<RunMachine, string>()

/** sha256, hex, of a procedure's present table; each journal, plan and rehearsal names the table it was made with. */
export function graphHash({ machine }: Pick<Procedure, 'machine'>): string {
  const known = hashes.get(machine) ?? hash('sha256', graphText(machine))
  hashes.set(machine, known)
  return known
}

/** True when the present procedure can continue a run of the table with this digest. */
export const goesOnFrom = (procedure: Procedure, hash: string) =>
  hash === graphHash(procedure) || procedure.releasedGraphs.includes(hash)
