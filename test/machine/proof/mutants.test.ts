import { expect, test } from 'vitest'
import { migrate } from '../../../src/machine/proof/migrate.ts'
import { proveMachine } from '../../../src/machine/proof/prove.ts'
import { deadManMutants } from './dead-man-mutants.ts'
import { effectMutants } from './effect-mutants.ts'
import { tableMutants } from './table-mutants.ts'

// A search that cannot fail proves nothing. These tests remove one safety measure at a time, and the search must name
// the broken law and explain in words how it breaks.

const mutants = [...tableMutants, ...effectMutants, ...deadManMutants]

test.each(mutants)('without %s the search fails', (_what, subject, law, words) => {
  const proof = proveMachine(subject, [3])
  expect(proof.ok).toBe(false)
  expect(proof.findings.map((one) => one.law)).toContain(law)
  const told = proof.findings.flatMap((one) => (one.law === law ? [one.says, ...one.path] : []))
  expect(told.join('\n')).toContain(words)
})

test('the unchanged machine passes where its mutants fail', () => {
  expect(proveMachine(migrate, [3])).toMatchObject({ ok: true, findings: [] })
})
