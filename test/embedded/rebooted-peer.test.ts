// @module-tag shard-5
// A peer that is away for longer than a few tries take, like a rebooting machine.
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { driveWith, pause, withLab } from './lab.ts'

const awayMs = 15_000

test('evha waits for a peer that reboots during its preparation, and the run continues without a command', () =>
  withLab(3, async (lab) => {
    let times = 0
    const end = await driveWith(lab, {
      copySigner: {
        apply: async (context: StepContext) => {
          if (times++ === 0) {
            await labControl(lab.stateDir, 'refuse-links', 'node-2')
            void pause(awayMs).then(() => labControl(lab.stateDir, 'accept-links', 'node-2'))
          }
          return steps.copySigner.apply(context)
        },
      },
    })
    expect(end, end.failure?.message).toMatchObject({ outcome: 'migrated' })
    expect(times).toBeGreaterThan(1)
    expect(lab.signedTwice()).toEqual([])
  }))
