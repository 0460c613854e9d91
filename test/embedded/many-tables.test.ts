// The node opens every table of its store at a start, and the chain is down meanwhile.
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { manyTables } from '../../src/evnode/store/store.ts'
import type { Report } from '../../src/run/api.ts'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { confirm, driveWith, type Lab, migrate, withLab } from './lab.ts'
import { layOldTables } from './old-tables.ts'

/** Puts a line of shell before each question to a stopped store. The returned function takes it away. */
function beforeOpening(lab: Lab, line: string): () => void {
  const fault = join(lab.root, 'fault')
  writeFileSync(fault, line)
  for (const { name } of lab.hosts) {
    const binary = join(hostFiles(join(lab.root, name)).bin, 'testapp')
    const first = `\nif [ "$1" = rollback ] && [ -e ${fault} ]; then . ${fault}; fi\n`
    writeFileSync(
      binary,
      readFileSync(binary, 'utf8').replace('\n', () => first),
    )
  }
  return () => rmSync(fault)
}

async function expectMigrated(lab: Lab): Promise<string> {
  const { stdout, stderr } = await lab.evha(
    'resume',
    '--json',
    ...confirm(lab, 'cutover', 'commit', 'finish'),
  )
  expect(JSON.parse(stdout) as Report, stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
  return stderr
}

test(
  'a store that opens too slowly for the budget is refused while the chain runs, and measured again on resume',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      await layOldTables(lab, manyTables)
      writeFileSync(
        lab.runbook,
        readFileSync(lab.runbook, 'utf8').replace('budgetSeconds: 120', 'budgetSeconds: 40'),
      )
      const mend = beforeOpening(lab, 'sleep 16')
      const { code, report, stderr } = await migrate(lab, 'cutover', 'commit')
      expect(code, stderr).toBe(3)
      expect(stderr).toContain('longer than the budget of 40.0 s')
      expect(stderr).toContain('the node opens and closes')
      expect(report.lastOldHeight).toBeNull()
      mend()
      expect(await expectMigrated(lab)).toMatch(/opening the \d+ tables of each copy/)
    }),
)

test(
  'a copy that does not open is named, and a gate that is answered soon opens nothing again',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      await layOldTables(lab, manyTables)
      const mend = beforeOpening(lab, 'echo file does not exist for table 7; exit 1')
      const { code, stderr } = await migrate(lab)
      expect(code, stderr).toBe(4)
      expect(stderr).toContain('node-2: its copy did not open (file does not exist for table 7)')
      mend()
      expect(await expectMigrated(lab)).not.toContain('tables of each copy')
    }),
)

test('a table that is merged right before the stop reaches the peers', { tags: 'shard-1' }, () =>
  withLab(3, async (lab) => {
    await layOldTables(lab, manyTables)
    const table = (node: string, number: number) =>
      join(hostFiles(join(lab.root, node)).home, `data/old/${number}.sst`)
    const apply = (context: StepContext) => {
      const startDetached: StepContext['ops']['startDetached'] = (...words) => {
        renameSync(table('node-1', 7), table('node-1', 9_000))
        return context.ops.startDetached(...words)
      }
      return steps.stopSource.apply({ ...context, ops: { ...context.ops, startDetached } })
    }
    const end = await driveWith(lab, { stopSource: { apply } })
    expect(end.outcome, end.failure?.message).toBe('migrated')
    for (const peer of ['node-2', 'node-3'])
      expect([7, 9_000].filter((number) => existsSync(table(peer, number)))).toEqual([9_000])
  }),
)
