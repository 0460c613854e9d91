import { expect, test } from 'vitest'
import { blockOf } from '../../../../src/evnode/block.ts'
import type { StepContext } from '../../../../src/step-kit/step.ts'
import { ChainInspection } from '../../../../src/steps/migrate/watch/inspect.ts'
import { fixture } from '../../../evnode/fixture.ts'

test('the watch reads the newest block of a node that has pruned all others', async () => {
  const head = blockOf(JSON.parse(fixture('rpc/raft-GetBlock-22.json'))) ?? expect.fail()
  // A host that answers no command: DA is never reached.
  const remote = { run: () => new Promise(() => undefined) }
  const source = { spec: { name: 'node-1', unit: 'ev-node.service', home: '/home' }, remote }
  const context = {
    source,
    nodes: [source],
    signal: new AbortController().signal,
    facts: { check: { proposerAddress: head.header.proposerAddress } },
    sleep: () => Promise.resolve(),
    rpc: () => ({
      state: async () => ({ kind: 'ok', value: { lastBlockHeight: 22 } }),
      block: async (height: number) => (height === 22 ? { kind: 'ok', value: head } : { kind: 'missing' }),
    }),
  } as unknown as StepContext
  const inspection = new ChainInspection()
  for (let round = 0; round < 6; round++) await inspection.round(context)
  expect(inspection.signatures.has(22, head.hash)).toBe(true)
})
