// @module-tag shard-7
// The cutover gate may stay open for days, and the copy in the window must not grow meanwhile.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { stuck } from '../../src/step/run-command.ts'
import { confirm, driveWith, type Lab, migrate, withLab } from './lab.ts'
import { layOldTables } from './old-tables.ts'

const tables = 80

/** How many files a host has read so far: each leaves a line there. */
function readOn(lab: Lab, name: string, run: string): number {
  const marks = join(lab.root, name, 'var/lib/evha/runs', run, 'marks')
  return readFileSync(marks, 'utf8').split('\n').length
}

test('after a restart of the sequencer the gate copies again, and the window reads no table for a second time', () =>
  withLab(3, async (lab) => {
    await layOldTables(lab, tables)
    const { report } = await migrate(lab)
    expect(report.outcome).toBe('waiting')
    const before = readOn(lab, 'node-1', report.run)
    expect(before).toBeGreaterThan(tables)
    expect((await lab.on('node-1', 'systemctl restart ev-node.service')).code).toBe(0)
    const { code, stderr } = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit'))
    expect(code, stderr).toBe(4)
    expect(stderr).toContain('copying the latest changes once more; the chain runs')
    const read = readOn(lab, 'node-1', report.run) - before
    expect(read).toBeGreaterThan(0)
    expect(read).toBeLessThan(tables / 2)
  }))

test('after an attempt that went back no host reads its tables for a second time', () =>
  withLab(3, async (lab) => {
    await layOldTables(lab, tables)
    const goesBack = { weighCommit: { verify: () => Promise.reject(stuck('the test goes back here')) } }
    const end = await driveWith(lab, goesBack)
    expect(end, end.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
    const read = () => lab.hosts.map(({ name }) => readOn(lab, name, end.run))
    const before = read()
    const { code, stderr } = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit'))
    expect(code, stderr).toBe(4)
    for (const [k, all] of read().entries()) {
      expect(before[k], lab.hosts[k]?.name).toBeGreaterThan(tables)
      expect(all - (before[k] ?? 0), lab.hosts[k]?.name).toBeLessThan(tables / 2)
    }
  }))
