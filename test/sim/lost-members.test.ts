// The workstation is lost for good at every point of the switch of `evha replace`, and nobody types a command. The
// hosts must reach a chain that produces, even if one of them reboots at that moment. When the workstation is back, it
// must finish the replacement.

import { expect, test } from 'vitest'
import { sampleOf, sampleSeed } from '../samples.ts'
import { idleDeadMen, type LoggedPoint } from './faults.ts'
import { type LostMembersScene, loseInReplace } from './lost-members.ts'
import { struckPoints } from './struck-points.ts'

/** The dead-man's 10 s, a reboot of at most 20 s, and the node's start and election. */
const backMaxMs = 45_000

const members = (...numbers: readonly number[]) => numbers.map((k) => `node-${k}`)
const ways = {
  grows: { before: members(1, 2, 3), after: members(1, 2, 3, 4, 5) },
  'gets a successor for one of three': { before: members(1, 2, 3), after: members(1, 2, 4) },
  'gets a successor for one of five': { before: members(1, 2, 3, 4, 5), after: members(1, 2, 3, 4, 6) },
  shrinks: { before: members(1, 2, 3, 4, 5), after: members(1, 2, 3) },
} as const satisfies Record<string, LostMembersScene>

const rebooting = ['nobody', 'node-1', 'node-2'] as const

const inSwitch = ({ state }: LoggedPoint) => /^(switch|cluster\.(see|join))/.test(state)

test.each(Object.entries(ways))(
  'a cluster that %s: lost at any point, a chain produces again without a command',
  async (how, way) => {
    const whole = await loseInReplace(way)
    expect(whole.broken).toEqual([])
    expect(whole.committed).toBe(true)
    const wrong: string[] = []
    // The ways pass the same states, so together they have each reboot in each state.
    const turn = sampleSeed + Object.keys(ways).indexOf(how)
    for (const [k, at] of struckPoints(whole.log.filter(inSwitch)).entries())
      for (const reboots of sampleOf(rebooting, rebooting.length, turn + k)) {
        const { stoodMs, broken } = await loseInReplace({ ...way, at, reboots, goesOn: true })
        if (stoodMs > backMaxMs || broken.length > 0)
          wrong.push(
            `point ${at.nth} of ${at.state}, ${reboots} reboots: ${stoodMs} ms without a block; ${broken.join('; ')}`,
          )
      }
    expect(wrong).toEqual([])
  },
  3_600_000,
)

const lastOf = async (way: LostMembersScene, state: string): Promise<LoggedPoint> => {
  const { log } = await loseInReplace(way)
  return log.findLast((point) => point.state === state) as LoggedPoint
}

test('without dead-man switches the chain is down, before and after the decision', async () => {
  const way = ways.grows
  const { log } = await loseInReplace(way)
  for (const state of ['switch.wait', 'switch.over']) {
    let longestMs = 0
    for (const at of log.filter((point) => point.state === state)) {
      const { stoodMs } = await loseInReplace({ ...way, at, prepare: idleDeadMen })
      longestMs = Math.max(longestMs, stoodMs)
      if (longestMs > 80_000) break
    }
    expect(longestMs, state).toBeGreaterThan(80_000)
  }
})

test('if the dead-man of a member can still start it as it was, the new blocks are signed a second time', async () => {
  const way = ways['gets a successor for one of five']
  const at = await lastOf(way, 'switch.over')
  const { broken } = await loseInReplace({
    ...way,
    at,
    prepare: (sim) => {
      sim.patch = (text) => text.replace('mv -f "$armed" "$disarmed"', ':')
    },
  })
  expect(broken.join('; ')).toMatch(/signed twice/)
})
