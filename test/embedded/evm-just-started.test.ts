// @module-tag shard-2
import { expect, test } from 'vitest'
import { clientUnit, headOf } from './client-at-rest.ts'
import { type Lab, pause, withLab } from './lab.ts'
import { restartedLazily } from './restarted.ts'

const cold = 'the execution client has had no new block since its start'

/** What the cutover gate says, and its prediction of the first block. */
async function gate(lab: Lab, ...args: string[]): Promise<{ said: string; seconds: number }> {
  const { code, stdout, stderr } = await lab.evha(...args)
  expect(code, stderr).toBe(4)
  const said = `${stdout} ${stderr}`.replace(/\s+/g, ' ')
  return { said, seconds: Number(/last start to first block ([\d.]+) s/.exec(said)?.[1]) }
}

test('the gate predicts the slow first block of a client that was restarted while it waited', () =>
  withLab(
    3,
    async (lab) => {
      // Blocks and starts are compared in whole seconds.
      await pause(4_000)
      await restartedLazily(lab, '10m')
      const before = await gate(lab, 'migrate', lab.runbook)
      expect(before.said).not.toContain(cold)

      expect((await lab.on('node-2', `systemctl restart ${clientUnit}`)).code).toBe(0)
      await expect
        .poll(() => headOf(lab.hosts[1]?.execution?.ethUrl ?? ''), { timeout: 60_000 })
        .toBeGreaterThan(0)
      const after = await gate(lab, 'resume')
      expect(after.said).toContain(`just started node-2: ${cold}`)
      expect(after.seconds - before.seconds).toBeCloseTo(2.8, 0)
    },
    '--evm',
  ))
