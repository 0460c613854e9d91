// @module-tag safety
import { expect, test } from 'vitest'
import { type Lab, migrate, pause, resumeWith, withLab } from './lab.ts'

test('without a terminal the chain does not stop before somebody can answer at the commit gate; a declined commit returns to the old sequencer', () =>
  withLab(3, async (lab) => {
    const waiting = await migrate(lab, 'cutover')
    expect(waiting.code, waiting.stderr).toBe(4)
    expect(waiting.report).toMatchObject({ outcome: 'waiting', state: 'gate.cutover', standstills: [] })
    expect(waiting.stderr).toContain('--confirm cutover does not count here')

    const declined = await resumeWith(lab, {}, ['cutover'])
    expect(declined).toMatchObject({ outcome: 'returned', exitCode: 5 })
    expect(await advances(lab)).toBe(true)

    // The outage of that attempt is reported once, also after an abort.
    const aborted = await lab.evha('abort', '--json')
    expect(aborted.code, aborted.stderr).toBe(5)
    expect(JSON.parse(aborted.stdout)).toMatchObject({
      outcome: 'aborted',
      standstills: [{ attempt: 1, endedBy: 'return', lastHeight: expect.any(Number) }],
    })
    expect(lab.signedTwice()).toEqual([])
  }))

async function advances(lab: Lab): Promise<boolean> {
  const height = async () =>
    Number((await lab.on('node-1', 'tail -n 1 var/log/signed.log')).stdout.match(/"height":(\d+)/)?.[1] ?? 0)
  const before = await height()
  for (let tries = 0; tries < 300; tries++) {
    await pause(100)
    if ((await height()) > before) return true
  }
  return false
}
