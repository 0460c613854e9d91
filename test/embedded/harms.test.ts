// @module-tag safety
// @module-tag shard-3
// Faults of a peer that show only when its node really starts: found while the chain still runs, or too late.
import { expect, test } from 'vitest'
import { steps } from '../../src/steps/migrate/steps.ts'
import { andThen, driveWith, type Lab, withLab } from './lab.ts'

const passphrase = 'etc/ev-node/passphrase'

/** The invocation and state of the old sequencer's unit; it changes when the chain was stopped. */
const sequencer = async (lab: Lab) =>
  (await lab.on('node-1', 'systemctl show ev-node.service --property=InvocationID,ActiveState')).stdout

test('a wrong passphrase on a peer: the trial start finds it while the chain runs; without the trial start, it costs an outage', () =>
  withLab(3, async (lab) => {
    const before = await sequencer(lab)
    expect(before).toContain('ActiveState=active')
    const spoil = async () => {
      const spoiled = await lab.on('node-2', `cp ${passphrase} tmp/right && echo another > ${passphrase}`)
      expect(spoiled.code, spoiled.stderr).toBe(0)
    }
    await spoil()
    const found = await driveWith(lab, {})
    expect(found.outcome).toBe('failed')
    expect(found.failure?.message).toMatch(/node-2: the node does not start: .*wrong passphrase/)
    expect(await sequencer(lab)).toBe(before)
    expect((await lab.evha('abort')).code).toBe(5)
    expect(await sequencer(lab)).toBe(before)

    // The passphrase is changed right after the trial start, which therefore does not see it.
    await lab.on('node-2', `cat tmp/right > ${passphrase}`)
    const late = await driveWith(lab, { smoke: { apply: andThen(steps.smoke.apply, spoil) } })
    expect(late.outcome, late.failure?.message).toBe('returned')
    const after = await sequencer(lab)
    expect(after).toContain('ActiveState=active')
    // There was an outage: a new process makes the blocks now.
    expect(after).not.toBe(before)
    expect(lab.signedTwice()).toEqual([])
    // The test's own copy of the passphrase is not a leak of evha.
    await lab.on('node-2', 'rm tmp/right')
  }))
