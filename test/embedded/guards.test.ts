// @module-tag safety
// The watch on real processes and real signatures. test/sim/days/harms.test.ts has the guards in front of it.
import { expect, test } from 'vitest'
import { fullReportOf } from '../../src/run/report/full-report.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { withoutFence } from '../without-fence.ts'
import { nextBlockOf } from './chain.ts'
import { andThen, driveAlong, type Lab, pause, type Replaced, withLab } from './lab.ts'

/** Right after the commit a person, a cron job or a second unit starts the old sequencer's unit. */
const startsUnit = (lab: Lab): Replaced => ({
  startQuorum: {
    apply: andThen(steps.startQuorum.apply, async () => {
      await lab.on('node-1', 'systemctl start ev-node.service')
      await nextBlockOf(lab, 'node-1', 30_000)
    }),
  },
})

/** How many heights are signed twice a few blocks later. */
async function twiceLater(lab: Lab): Promise<number> {
  await pause(1_500)
  return lab.signedTwice().length
}

test('without the fence, the old sequencer started by hand beside the cluster signs heights a second time; the watch stops every node, and keeps the evidence', () =>
  withLab(3, async (lab) => {
    const end = await driveAlong(lab, { ...withoutFence, ...startsUnit(lab) })
    expect(end).toMatchObject({ outcome: 'needsHuman', exitCode: 6 })
    expect(end.failure?.message).toMatch(/block \d+ was signed twice: \S+ on .+; \S+ on /)
    for (const { name } of lab.hosts) {
      expect((await lab.on(name, 'systemctl is-active ev-node.service')).code, name).toBe(3)
      expect((await lab.on(name, 'systemctl start ev-node.service')).code, name).not.toBe(0)
    }
    const twice = lab.signedTwice()
    expect(twice.length).toBeGreaterThan(0)
    expect(await twiceLater(lab)).toBe(twice.length)
    const { report, evidence } = fullReportOf(lab.stateDir)
    expect(report.forks.length).toBeGreaterThan(0)
    expect(twice).toEqual(expect.arrayContaining([...report.forks]))
    const rows = evidence.find(({ title }) => title === 'a height was signed twice')?.rows ?? []
    expect(rows.map(([label]) => label)).toEqual(expect.arrayContaining(['what was seen', 'signatures']))
  }))
