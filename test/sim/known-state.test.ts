// How long evha needs to find out where an interrupted run stands. It is simulated time, and so the same on every test
// machine.
import { expect, test } from 'vitest'
import type { Fault } from './faults.ts'
import { type Sim, startMs } from './sim.ts'
import { simulate } from './simulate.ts'

/**
 * Kills evha in that state and takes the power from two hosts, which then do not even refuse a connection. Returns the
 * time from the next command to the sentence that says where the run stands.
 */
async function knownAfterSeconds(state: string, elsewhere: boolean): Promise<number[]> {
  const fault: Fault = { kind: 'kill after it', state, nth: 4 }
  const known: number[] = []
  const prepare = (sim: Sim): void => {
    let areGone = false
    sim.meets = () => {
      if (areGone || sim.lastState !== state) return
      areGone = true
      for (const host of sim.hosts.slice(-2)) {
        host.down()
        sim.timeline.in(90_000, () => host.boot())
      }
    }
    sim.hears = (text) => {
      if (!text.startsWith('read the journal and ')) return
      const typed = sim.story.findLast((line) => line.includes(' $ evha ')) ?? ''
      known.push((sim.timeline.now - startMs) / 1_000 - Number.parseFloat(typed))
    }
  }
  await simulate({ seed: 3, nodes: 5, goal: 'migrate', quiet: true, elsewhere, faults: [fault], prepare })
  return known
}

const states = ['seedData', 'window.stop', 'commit.rest']

test.each(states)(
  'killed in %s, with two of five hosts gone: resume knows where the run stands within 3 s',
  async (state) => {
    const [first] = await knownAfterSeconds(state, false)
    expect(first).toBeLessThanOrEqual(3)
  },
)

test.each(states)('the same on another workstation: adopt knows it within 10 s', async (state) => {
  const [first] = await knownAfterSeconds(state, true)
  expect(first).toBeLessThanOrEqual(10)
})
