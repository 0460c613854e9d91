import { expect, test } from 'vitest'
import { edges, states } from '../../../src/machine/graph.ts'
import { migrateMachine } from '../../../src/machine/migrate/table.ts'
import { migrate } from '../../../src/machine/proof/migrate.ts'
import { provable, prove, sizes } from '../../../src/machine/proof/prove.ts'
import { proofText } from '../../../src/ui/text/proof.ts'

const proof = prove([provable(migrate)])

test('no path of the machine that evha runs is unsafe, for any size of cluster', () => {
  expect(proof.machines.flatMap((machine) => machine.findings)).toEqual([])
  expect(proof.ok).toBe(true)
})

test('the search reports its counts: the table, and how much can happen', () => {
  const [searched] = proof.machines
  expect(searched).toMatchObject({
    name: 'migrate',
    states: states(migrateMachine).length,
    edges: edges(migrateMachine).length,
    ungated: [],
    deadEnds: [],
    unreachable: [],
    unhandled: [],
    withoutEffect: [],
    ok: true,
  })
  expect(searched?.irreversibleEdges.map((edge) => edge.from)).toEqual([
    'gate.cutover',
    'gate.commit',
    'gate.finish',
    'gate.rollback',
    'gate.unseen',
  ])
  expect(searched?.searched.map((one) => one.nodes)).toEqual([...sizes, sizes[0], sizes[0]])
  // Only a change of the table or of an effect may change these; a faster search must not.
  expect(searched?.searched.map(({ moments, moves, worlds }) => [moments, moves, worlds])).toEqual([
    [93_305, 523_397, 1_214],
    [229_031, 1_370_789, 3_278],
    [442_063, 2_748_637, 7_074],
    [30_902, 58_996, 624],
    [275_631, 1_735_627, 3_546],
  ])
})

test('a good result in words: the irreversible steps, and the extent of the search', () => {
  const text = proofText(proof)
  expect(text).toContain('no path is unsafe')
  expect(text).toContain('gate.commit to commit.decide: the cluster may produce a block')
  expect(text).not.toContain('{')
  expect(text).toMatch(/7 nodes, hosts and dead-man switches: \d+ moments/)
})
