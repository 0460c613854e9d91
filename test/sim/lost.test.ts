// The workstation is lost for good at every point of a migration, and nobody types a command. The hosts must reach a
// chain that produces, even if one of them reboots at that moment.

import { expect, test } from 'vitest'
import { sampleOf, sampleSeed } from '../samples.ts'
import { idleDeadMen, type LoggedPoint } from './faults.ts'
import { type LostScene, lose, reboots } from './lost.ts'
import { struckPoints } from './struck-points.ts'

/** The dead-man's 10 s, a reboot of at most 20 s, and the node's start and election. */
const backMaxMs = 45_000

/** Only in these states can the chain be down for longer than a moment. */
const isCritical = ({ state }: LoggedPoint) =>
  /^(window|gate\.commit|commit|abort|verifyElection)/.test(state)

test('lost at any point, with any host rebooting: a chain produces again without a command', async () => {
  const ways: readonly Omit<LostScene, 'at' | 'reboots'>[] = [
    { nodes: 3 },
    { nodes: 3, commits: false },
    ...sampleOf([{ nodes: 5 }, { nodes: 7 }], 2),
  ]
  const wrong: string[] = []
  const longest = new Map<string, number>()
  let losses = 0
  for (const way of ways) {
    const whole = await lose(way)
    expect(whole.broken).toEqual([])
    const points = struckPoints(whole.log.filter(isCritical))
    for (const [k, at] of points.entries())
      for (const who of sampleOf(reboots, 2, sampleSeed + k)) {
        losses += 1
        const { stoodMs, broken } = await lose({ ...way, at, reboots: who })
        longest.set(at.state, Math.max(longest.get(at.state) ?? 0, stoodMs))
        if (stoodMs > backMaxMs || broken.length > 0)
          wrong.push(
            `${way.nodes} nodes, point ${at.nth} of ${at.state}, ${who} reboots: ${stoodMs} ms without a block; ${broken.join('; ')}`,
          )
      }
  }
  const told = [...longest].map(([state, ms]) => `${state} ${(ms / 1_000).toFixed(1)}`)
  process.stdout.write(`${losses} losses; longest without a block, s: ${told.join(', ')}\n`)
  expect(wrong).toEqual([])
}, 3_600_000)

test('lost at any point of a rollback, with any host rebooting: a chain produces again without a command, and the rollback continues later', async () => {
  const wrong: string[] = []
  const longest = new Map<string, number>()
  for (const nodes of sampleOf([3, 5, 7], 3)) {
    const whole = await lose({ nodes, rollsBack: true })
    expect(whole.broken).toEqual([])
    for (const at of struckPoints(whole.log.filter(({ state }) => /^(gate\.)?rollback/.test(state))))
      for (const who of reboots) {
        const { stoodMs, broken } = await lose({ nodes, rollsBack: true, goesOn: true, at, reboots: who })
        longest.set(at.state, Math.max(longest.get(at.state) ?? 0, stoodMs))
        if (stoodMs > backMaxMs || broken.length > 0)
          wrong.push(
            `${nodes} nodes, point ${at.nth} of ${at.state}, ${who} reboots: ${stoodMs} ms without a block; ${broken.join('; ')}`,
          )
      }
  }
  const told = [...longest].map(([state, ms]) => `${state} ${(ms / 1_000).toFixed(1)}`)
  process.stdout.write(`longest without a block, s: ${told.join(', ')}\n`)
  expect(wrong).toEqual([])
}, 3_600_000)

test('without the dead-man of node-1 the chain is down, before and after the commit, and the judge notices it', async () => {
  for (const state of ['window.prove', 'commit.decide']) {
    const { log } = await lose({ nodes: 3 })
    const at = log.findLast((point) => point.state === state) as LoggedPoint
    expect((await lose({ nodes: 3, at })).stoodMs).toBeLessThan(backMaxMs)
    expect((await lose({ nodes: 3, at, prepare: idleDeadMen })).stoodMs).toBeGreaterThan(80_000)
  }
})
