// @module-tag shard-7
// An unfinished run whose hosts are gone must not prevent a new one.
import { expect, test } from 'vitest'
import { recipe } from '../documented.ts'
import { withLab } from './lab.ts'

test('a run is put away when no host has anything left of it: a new one may begin, and its report stays', () =>
  withLab(3, async (lab) => {
    const waiting = await lab.evha('migrate', lab.runbook, '--json')
    expect(waiting.code, waiting.stderr).toBe(4)
    const { run } = JSON.parse(waiting.stdout) as { run: string }
    const chain = ['--chain', 'lab-chain']

    // Its hosts are there, so the run must be ended on them.
    const held = await lab.evha('put-away', run, ...chain)
    expect(held.code, held.stderr).toBe(3)
    expect(held.stderr).toMatch(/node-1 holds its claim, its lease, its journal/)
    expect(held.stderr).toContain(`evha abort ${run}`)

    expect((await lab.evha(...recipe('evha lab down'))).code).toBe(0)
    const unnamed = await lab.evha('put-away', run)
    expect(unnamed.code, unnamed.stderr).toBe(4)
    expect(unnamed.stderr).toContain('--chain lab-chain')
    expect((await lab.evha('put-away', run, '--chain', 'another')).code).toBe(2)
    const up = await lab.evha(...recipe('evha lab up'), '--fast', '--nodes', '3')
    expect(up.code, up.stderr).toBe(0)
    const refused = await lab.evha('migrate', lab.runbook)
    expect(refused.code).toBe(2)
    expect(refused.stderr).toContain(`evha put-away ${run}`)

    const put = await lab.evha('put-away', run, ...chain, '--json')
    expect(put.code, put.stderr).toBe(0)
    expect(JSON.parse(put.stdout)).toMatchObject({ run, chain: 'lab-chain', hosts: [{}, {}, {}] })

    for (const command of ['status', 'explain', 'report']) {
      const told = await lab.evha(command, run)
      expect(told.code, told.stderr).toBe(0)
      expect(told.stdout, command).toContain('was put away at')
    }
    // A resume without the run's name does not continue it.
    expect((await lab.evha('resume')).stderr).toContain('was put away at')

    const again = await lab.evha('migrate', lab.runbook, '--json')
    expect(again.code, again.stderr).toBe(4)
    expect((await lab.evha('resume', run)).stderr).toContain('of this chain is not finished')
    expect((await lab.evha('abort')).code).toBe(5)
  }))
