// After a migration the members lose power, and nobody types a command.
import { expect, test } from 'vitest'
import { guardFiles } from '../../src/host/guard/member-guard.ts'
import { heightOf } from './chain.ts'
import { discard, installDisks } from './disk.ts'
import { takeGuardsOut } from './guard/take-out.ts'
import { judgeEnd } from './judge-end.ts'
import { toItsEnd } from './lost.ts'
import { cutPower } from './power-cut.ts'
import { Sim } from './sim.ts'
import { migrated, workstation } from './simulate.ts'

const seeds = [1, 2, 3, 4, 5, 6, 7, 8]

/** Its longest reboot is 20 s. */
const backMs = 90_000

/** Migrates, does the work, and judges the end. */
async function afterMigration(
  seed: number,
  isGuarded: boolean,
  work: (sim: Sim) => Promise<void>,
): Promise<Sim> {
  installDisks()
  const sim = new Sim(seed, seed % 4 === 0 ? 5 : 3)
  const laptop = workstation(sim, 'laptop')
  await toItsEnd(sim, migrated(sim, laptop, 'migrate'))
  if (!isGuarded) takeGuardsOut(sim)
  await toItsEnd(
    sim,
    sim.timeline.wait(40_000).then(() => work(sim)),
  )
  await judgeEnd(sim, laptop)
  discard(laptop.disk)
  return sim
}

async function powerCuts(sim: Sim): Promise<void> {
  const { hosts, random, timeline, cluster, judge } = sim
  sim.shutdownHangs = 0.3
  for (const who of ['all', 'one', 'all', 'the leader', 'all', 'all', 'all']) {
    await timeline.wait(random.between(0, 1_000))
    const one = who === 'one' ? random.pick(hosts) : cluster.leader?.host
    for (const host of hosts) if (who === 'all' || host === one) cutPower(host)
    await timeline.wait(backMs)
    const near = sim.nodes().filter(({ store }) => (store?.top.atMs ?? 0) > timeline.now - 3_000)
    if (near.length < hosts.length)
      judge.say(`after a power cut of ${who}, ${near.length} members get new blocks`)
  }
}

test.each(seeds)('seed %i: no height is signed twice, and every member comes back', async (seed) => {
  const { judge, story } = await afterMigration(seed, true, powerCuts)
  expect(judge.broken, story.join('\n')).toEqual([])
  expect(story.join('\n')).toContain('rolls back')
})

test.each(seeds)("seed %i forks without the guard's drop-in", async (seed) => {
  const { chain, story } = await afterMigration(seed, false, powerCuts)
  expect(chain.signedTwice(), story.join('\n')).not.toEqual([])
})

test('when no store has the last blocks, the guards take them from the Raft logs', async () => {
  const { judge, story } = await afterMigration(1, true, async ({ hosts, timeline }) => {
    // A guard that is dead makes no checkpoint.
    for (const { systemd, spec } of hosts) {
      const watch = systemd.service(guardFiles(spec).guard)
      if (watch !== null) systemd.stop(watch)
    }
    await timeline.wait(20_000)
    for (const host of hosts) cutPower(host)
    await timeline.wait(backMs)
  })
  expect(judge.broken, story.join('\n')).toEqual([])
  expect(story.join('\n')).toContain('it has caught up')
})

test.each([true, false])(
  'a leader that hangs in its shutdown is back only with a guard: %s',
  async (isGuarded) => {
    const sim = await afterMigration(1, isGuarded, async (sim) => {
      sim.shutdownHangs = 1
      sim.cluster.leader?.loseLock()
      await sim.timeline.wait(backMs)
    })
    const highest = Math.max(...sim.chain.signed.keys())
    expect(sim.judge.broken).toEqual([])
    expect(sim.nodes().filter(({ store }) => heightOf(store) >= highest - 1)).toHaveLength(isGuarded ? 3 : 2)
  },
)
