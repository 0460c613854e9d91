import type { Gate } from '../../src/base/names.ts'
import type { Question } from '../../src/machine/context.ts'
import { begin, type StateView, viewOf } from '../../src/machine/decider.ts'
import { stateRow } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import { standingIn } from '../../src/machine/standing.ts'

const begun = viewOf(begin({ chain: 'lab-chain', source: 'node-1', nodes: 3 }, migrateMachine))

/** A run in a state of the table with these facts, as the rest of evha sees it, whatever led there. */
export function viewIn(path: string, facts: StateView['context']['facts'] = {}): StateView {
  const row = stateRow(migrateMachine, path)
  if (row === undefined) throw new Error(`the table has no state ${path}`)
  const standing = standingIn(row.standing, begun.context.source)
  return { ...begun, ...row, standing, context: { ...begun.context, facts } }
}

/** The question at a gate of the migration. */
export const asksAt = (gate: Gate): Question => viewIn(`gate.${gate}`).asks as Question
