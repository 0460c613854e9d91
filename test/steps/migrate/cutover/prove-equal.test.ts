import { mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Command } from '../../../../src/base/command.ts'
import type { StepContext } from '../../../../src/step-kit/step.ts'
import { handed } from '../../../../src/steps/migrate/cutover/handovers.ts'
import { proveEqual } from '../../../../src/steps/migrate/cutover/prove-equal.ts'
import { locally, nodeIn, scratch } from '../../../host/locally.ts'

/** The proof over three real stores, each with this file or with none. `lose`: a fault that changes what hosts print. */
function proof(content: string | null, lose: object = {}) {
  const nodes = [1, 2, 3].map((k) => {
    const spec = { ...nodeIn(scratch()), name: `node-${k}` }
    mkdirSync(`${spec.home}/data/testapp`, { recursive: true })
    if (content !== null) writeFileSync(`${spec.home}/data/testapp/MANIFEST`, content)
    const run = async (command: Command) => {
      const { code, ...printed } = locally(command)
      return { kind: 'finished', exitCode: code, ...printed, ...lose }
    }
    return { spec, remote: { run } }
  })
  const [source, ...peers] = nodes
  const context = {
    nodes,
    source,
    peers,
    runbook: { copy: {} },
    run: 'one',
    attempt: 1,
    facts: { check: { dataBytes: 1 }, fence: { invocation: 'one' } },
    handovers: new Map([[handed.refusal, { attempt: 1, value: Promise.resolve('refused') }]]),
    now: Date.now,
  }
  return proveEqual.apply(context as unknown as StepContext)
}

test('stores with the same file are equal', async () => {
  expect(await proof('x')).toMatchObject({ equal: ['node-2', 'node-3'] })
})

test('empty stores prove nothing', async () => {
  await expect(proof(null)).rejects.toThrow('node-1: its store is empty, so evha cannot compare it')
})

test('a list that was cut off or that failed proves nothing', async () => {
  await expect(proof('x', { truncated: true })).rejects.toThrow('more files than evha can list')
  await expect(proof('x', { exitCode: 1 })).rejects.toThrow(/listing .* ended with/)
})
