import { expect, test } from 'vitest'
import { stateRows } from '../../src/machine/graph.ts'
import { procedures } from '../../src/run/procedures/all.ts'

test.each(procedures)('$name has what its table asks for: steps, their effects, gates', (procedure) => {
  const rows = stateRows(procedure.machine)
  const asked = [...new Set(rows.flatMap(({ work }) => work ?? []))].sort()
  expect(Object.keys(procedure.steps).sort()).toEqual(asked)
  expect([...procedure.gates].sort()).toEqual(rows.flatMap(({ gate }) => gate ?? []).sort())
  const { name, states, findings } = procedure.proof.prove([3])
  expect([name, states, findings]).toEqual([procedure.name, rows.length, []])
})
