// @module-tag shard-1
// A peer that is needed for the quorum cannot start. evha sees it before the point of no return; without that look
// node-1 joins in its place.
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { nextBlock, nextBlockOf, shownOf } from './chain.ts'
import { andThen, driveWith, type Replaced, withLab } from './lab.ts'
import { goesNoFurther, noFurther } from './no-further.ts'

const soonMs = 15_000

/**
 * Another program takes node-3's Raft port after the proof, when the round that runs during the start of the warm nodes
 * can see it.
 */
function portTaken(): { taken: Replaced; take(context: StepContext): Promise<void>; free(): Promise<void> } {
  const listening: Server[] = []
  const free = async () => {
    for (const server of listening.splice(0)) {
      server.close()
      await once(server, 'close')
    }
  }
  onTestFinished(free)
  const take = async ({ peers }: StepContext) => {
    const last = peers.at(-1)?.spec
    const server = createServer((socket) => socket.destroy()).listen(last?.raftPort, last?.address)
    listening.push(server)
    await once(server, 'listening')
  }
  return { taken: { proveEqual: { apply: andThen(steps.proveEqual.apply, take) } }, take, free }
}

test('a port that the last needed peer lost inside the window: the run returns, and the old sequencer continues', () =>
  withLab(3, async (lab) => {
    const end = await driveWith(lab, portTaken().taken)
    expect(end, end.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
    expect(end.failure?.message).toMatch(/^node-3: another process already listens on \S+$/)
    expect(end.failure?.hint).toMatch(/^ss -ltnp .*; then `evha resume`$/)
    expect(await nextBlockOf(lab, 'node-1', soonMs)).not.toBeNull()
    expect(lab.signedTwice()).toEqual([])
  }))

test('without that look the decision is made, and the old sequencer completes the quorum', () =>
  withLab(3, async (lab) => {
    const { taken, take, free } = portTaken()
    const unseen = <T>(look: (context: StepContext) => Promise<T>) => {
      return async (context: StepContext): Promise<T> => {
        await free()
        const seen = await look(context)
        await take(context)
        return seen
      }
    }
    const end = await driveWith(lab, {
      ...taken,
      weighCommit: { verify: unseen((context) => steps.weighCommit.verify(context)) },
      decide: { apply: unseen((context) => steps.decide.apply(context)) },
      ...goesNoFurther,
    })
    expect(end, end.failure?.message).toMatchObject({ outcome: 'failed', exitCode: 1 })
    expect(end.failure?.message).toBe(noFurther)
    expect(await shownOf(lab, 'node-1', 'ActiveState')).toBe('ActiveState=active\n')
    expect(await nextBlock(lab, soonMs)).not.toBeNull()
    expect(lab.signedTwice()).toEqual([])
  }))
