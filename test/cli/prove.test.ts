import { beforeAll, expect, test } from 'vitest'
import { proofResult } from '../../src/cli/commands/tools/prove.ts'
import { type Proof, proveMachine } from '../../src/machine/proof/prove.ts'
import { tableMutants } from '../machine/proof/table-mutants.ts'
import { built, evha } from './built.ts'

beforeAll(() => built(), 120_000)

test('`evha prove --json` prints every machine and exits 0', { tags: 'shard-1' }, async () => {
  const { exitCode, stdout, stderr } = await evha(['prove', '--json'])
  expect(exitCode, stderr).toBe(0)
  const { machines } = JSON.parse(stdout) as { machines: readonly object[] }
  const proved = { ungated: [], deadEnds: [], unreachable: [], ok: true }
  expect(machines).toMatchObject(
    ['migrate', 'bootstrap', 'restart', 'drill', 'repair', 'replace', 'recover'].map((name) => ({
      name,
      ...proved,
    })),
  )
})

test('`evha prove drill` searches the drill alone', async () => {
  const { exitCode, stdout, stderr } = await evha(['prove', 'drill', '--json'])
  expect(exitCode, stderr).toBe(0)
  const { machines } = JSON.parse(stdout) as Proof
  expect(machines).toMatchObject([{ name: 'drill', ok: true }])
  expect(machines[0]?.searched[0]).toMatchObject({ nodes: 3, moments: 154, moves: 669, worlds: 12 })
})

test('an unknown procedure is a usage error that lists the names', async () => {
  const { exitCode, stdout, stderr } = await evha(['prove', 'migration'])
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' })
  expect(stderr).toContain('migrate, bootstrap, restart, drill, repair, replace')
})

test('an unsafe path is explained in sentences, with exit code 3', () => {
  const [, subject] = tableMutants.find(([what]) => what === 'the gate commit') ?? []
  if (subject === undefined) throw new Error('there is no such mutant')
  const machine = proveMachine(subject, [3])
  const { exitCode, text } = proofResult({ machines: [machine], ok: machine.ok })
  expect(exitCode).toBe(3)
  expect(text).toContain('NOT SAFE')
  expect(text).toContain('ungatedEffect: a host was changed without the approval of the gate that guards it')
  expect(text).toMatch(/\d+\. warmPeers is done\n +\d+\. the dead-man switches of the peers are disarmed/)
})
