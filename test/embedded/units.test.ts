// @module-tag safety
// @module-tag shard-2
// A member's unit that its host cannot start: at most one window may find it.
import { expect, test } from 'vitest'
import { steps } from '../../src/steps/migrate/steps.ts'
import { nextBlockOf } from './chain.ts'
import { andThen, driveWith, type Lab, resumeWith, withLab } from './lab.ts'

const soonMs = 15_000
const refusal =
  /^node-2: ev-node\.service cannot be started there: ExecStartPre=\/bin\/false ended with status 1$/

const dropInOf = (lab: Lab, host: string) =>
  `${lab.root}/${host}/etc/systemd/system/ev-node.service.d/own.conf`

/** Adds a line to each peer's unit, as a person might; from then on every start fails. */
async function spoil(lab: Lab): Promise<void> {
  for (const host of ['node-2', 'node-3'])
    await lab.on(
      host,
      `printf '[Service]\\nExecStartPre=/bin/false\\n' > ${dropInOf(lab, host)} && systemctl daemon-reload`,
    )
}

const mend = (lab: Lab) =>
  Promise.all(
    ['node-2', 'node-3'].map((host) => lab.on(host, `rm ${dropInOf(lab, host)}; systemctl daemon-reload`)),
  )

/** The invocation of the sequencer's unit, which changes with each start. */
const startOf = async (lab: Lab) =>
  (await lab.on('node-1', 'systemctl show ev-node.service --property=InvocationID')).stdout

test('the next attempt finds it while the chain runs, and says what it is; after the cure, it migrates', () =>
  withLab(3, async (lab) => {
    // Written after the gate's own look, so only the window finds it, and the outage was for nothing.
    const first = await driveWith(lab, {
      weighCutover: { apply: andThen(steps.weighCutover.apply, () => spoil(lab)) },
    })
    expect(first, first.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
    expect(await nextBlockOf(lab, 'node-1', soonMs)).not.toBeNull()

    const started = await startOf(lab)
    const again = await resumeWith(lab, {}, ['cutover', 'commit'])
    expect(again, again.failure?.message).toMatchObject({ outcome: 'failed', exitCode: 1 })
    expect(again.failure?.message).toMatch(refusal)
    expect(await startOf(lab)).toBe(started)

    await mend(lab)
    const gone = await resumeWith(lab, {}, ['cutover', 'commit', 'finish'])
    expect(gone, gone.failure?.message).toMatchObject({ outcome: 'migrated', exitCode: 0 })
    expect(lab.signedTwice()).toEqual([])
  }))

test('a unit that changed since its trial is tried again at the gate, before the chain stops', () =>
  withLab(3, async (lab) => {
    const started = await startOf(lab)
    const end = await driveWith(lab, { smoke: { apply: andThen(steps.smoke.apply, () => spoil(lab)) } })
    expect(end, end.failure?.message).toMatchObject({ outcome: 'failed', exitCode: 1 })
    expect(end.failure?.message).toMatch(refusal)
    expect(await startOf(lab)).toBe(started)
  }))
