import { expect, test } from 'vitest'
import type { Proof } from '../../src/machine/proof/prove.ts'
import { proveMachine } from '../../src/machine/proof/prove.ts'
import { refuseUnproved } from '../../src/run/drive/refuse-unproved.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import type { LoadedRunbook } from '../../src/runbook/load.ts'
import { findingLines } from '../../src/ui/text/proof.ts'
import { effectMutants } from '../machine/proof/effect-mutants.ts'

const nodes = ['a', 'b', 'c'] as unknown as LoadedRunbook['nodes']

/** A proof that really failed, for a machine without its fence. */
function failed(): Proof {
  const [mutant] = effectMutants
  if (mutant === undefined) throw new Error('there is no mutant')
  return { machines: [proveMachine(mutant[1], [3])], cluster: null, ok: false }
}

test('a production run is refused before it does anything when a path is unsafe', () => {
  expect(() => refuseUnproved(migration, { staging: false, nodes }, failed)).toThrow(
    expect.objectContaining({
      kind: 'blocked',
      changedAnything: 'no',
      message: expect.stringMatching(/^this version of evha is not safe: the old sequencer may sign again/),
      hint: expect.stringContaining('evha prove'),
    }),
  )
})

test('a run on staging hosts is not delayed, and has no search', () => {
  const search = () => {
    throw new Error('searched')
  }
  expect(() => refuseUnproved(migration, { staging: true, nodes }, search)).not.toThrow()
})

test('a production run with the unchanged machine continues after a search for its own size', () => {
  expect(() => refuseUnproved(migration, { staging: false, nodes })).not.toThrow()
})

test('a counter-example has numbered sentences', () => {
  const [finding] = failed().machines.flatMap((machine) => machine.findings)
  if (finding === undefined) throw new Error('there is no finding')
  const lines = findingLines(finding)
  expect(lines.slice(1, 4)).toEqual([
    'returnAfterCommit: the old sequencer may sign again after the commit, although no rollback has fenced a majority',
    '  This path leads there (node-1 is the source):',
    '   1. check is done',
  ])
  expect(lines.at(-1)).toMatch(/^ {2}\d+\. node-1 dies: its process and its store lock are gone$/)
})
