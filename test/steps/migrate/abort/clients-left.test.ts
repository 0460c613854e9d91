import { expect, test } from 'vitest'
import { clientsLeft } from '../../../../src/steps/migrate/abort/tidy.ts'
import { executionHosts } from '../../execution-hosts.ts'

test("reports what each peer's client has after an abort, compared with the client of the sequencer", async () => {
  const { context, opened } = await executionHosts([
    { head: () => 106 },
    { head: () => 104 },
    { head: () => 109 },
    { head: () => 104, genesis: 'another one' },
    'down',
  ])
  const said = await clientsLeft(context)
  expect(said.slice(0, 3)).toEqual([
    'node-2: its execution client keeps the chain up to block 104; a later run continues from there',
    'node-3: its execution client is at block 109, ahead of the chain; the next node that starts there rolls the client back by itself',
    'node-4: its execution client has a different block 104 from node-1: before a later run remove its data, and let it sync the chain from the beginning',
  ])
  expect(said[3]).toMatch(/^node-5: its execution client does not answer.*; evha could not see its blocks$/)
  expect(new Set(opened)).toEqual(new Set(['node-1', 'node-2', 'node-3', 'node-4', 'node-5']))
})

test('reports a client that cannot be compared with that of the sequencer', async () => {
  const { context } = await executionHosts(['down', {}])
  const [said] = await clientsLeft(context)
  expect(said).toMatch(
    /^node-2: its execution client keeps its blocks up to 105; the client of node-1 does not answer.*, so evha did not compare them$/,
  )
})

test('no client is asked on a chain without clients', async () => {
  const { context, opened } = await executionHosts([{}, {}])
  expect(await clientsLeft({ ...context, facts: {} })).toEqual([])
  expect(opened).toEqual([])
})
