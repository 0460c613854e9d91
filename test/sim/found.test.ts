// Bugs that the simulation found, each with the run that showed it.
import { expect, test } from 'vitest'
import { EvhaError } from '../../src/base/errors.ts'
import { refuseOtherRun } from '../../src/check/preflight/other-run.ts'
import { writeControl } from '../../src/journal/control.ts'
import type { MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { steps as realSteps } from '../../src/steps/migrate/steps.ts'
import { idleDeadMen, startPastUnit } from './faults.ts'
import type { SimHost } from './host.ts'
import type { Sim } from './sim.ts'
import { type Scene, simulate } from './simulate.ts'

test('a rollback waits for a host that reboots while nodes are stopped, and asks nobody to look', async () => {
  for (const seed of [1, 2, 3]) {
    const seen = await simulate({
      seed,
      nodes: 5,
      goal: 'roll back',
      faults: [{ kind: 'another host reboots', state: 'rollback.stop', nth: 3 }],
      quiet: true,
    })
    expect(seen.faults).toHaveLength(1)
    expect(seen.broken).toEqual([])
    expect(seen.human).toBe(false)
    expect(seen.state).toBe('rolledBack')
  }
})

test('a node that is started without its unit while the sequencer becomes a member is not a second sequencer', async () => {
  for (let nth = 4; nth < 60; nth += 4) {
    const fault = { kind: 'something starts the node past its unit', state: 'commit.rest', nth } as const
    const { broken } = await simulate({ seed: 5, nodes: 3, goal: 'migrate', faults: [fault], quiet: true })
    expect(broken, `at point ${nth}`).toEqual([])
  }
})

test('a laptop whose disk was full when it took the lease finds out that its run was ended elsewhere', async () => {
  const seen = await simulate({
    seed: 1,
    nodes: 3,
    goal: 'abort in the window',
    elsewhere: true,
    faults: [{ kind: 'disk full on the workstation', state: 'preparePeers', nth: 17 }],
    quiet: true,
  })
  expect(seen.faults).toHaveLength(1)
  expect(seen.broken).toEqual([])
})

/**
 * A laptop dies as it takes the lease. No host knows of its run, and another workstation migrates the chain. Then the
 * laptop wakes up.
 */
const wokenOnCluster = (nth: number, also: Pick<Scene, 'steps' | 'prepare' | 'goal'> = {}) =>
  simulate({
    seed: 1,
    nodes: 3,
    goal: 'migrate',
    elsewhere: true,
    faults: [{ kind: 'kill in the middle of it', state: 'preparePeers', nth }],
    quiet: true,
    ...also,
  })

const knowsNoDecision = (sim: Sim): void => {
  sim.patch = (text) => text.replace('if [ -e "$evha/decision" ]; then cat "$evha/decision"; fi', '')
}
const { preparePeers } = realSteps
const preparesAnything: MigrationSteps = {
  ...realSteps,
  preparePeers: { ...preparePeers, precheck: () => Promise.resolve() },
}

test('a laptop whose run never began does not prepare the members of a cluster that another run has made', async () => {
  for (const nth of [4, 10, 16]) {
    for (const also of [{}, { prepare: knowsNoDecision }, { steps: preparesAnything }]) {
      const { broken, state, commands } = await wokenOnCluster(nth, also)
      expect(broken, `at point ${nth}`).toEqual([])
      expect(state, `at point ${nth}`).toBe('done')
      // The takeover failed, so the run was begun again.
      expect(commands, `at point ${nth}`).toBe(3)
    }
    const { broken } = await wokenOnCluster(nth, { prepare: knowsNoDecision, steps: preparesAnything })
    expect(broken.join(), `at point ${nth}`).toMatch(/the sequencer gets its permit back while .* runs/)
  }
})

/** Still refuses another run and a cluster, but no longer an outdated check. */
const looksNoMore: MigrationSteps = {
  ...realSteps,
  preparePeers: { ...preparePeers, precheck: async (context) => void (await refuseOtherRun(context)) },
}

test('a laptop whose run never began does not continue with its old check after another run went to a cluster and back', async () => {
  for (const nth of [4, 10, 16]) {
    const { broken, state, story } = await wokenOnCluster(nth, { goal: 'roll back' })
    expect(broken, `at point ${nth}`).toEqual([])
    expect(state, `at point ${nth}`).toBe('rolledBack')
    expect(story.join('\n'), `at point ${nth}`).toMatch(/so that check is out of date/)
    const blind = await wokenOnCluster(nth, { goal: 'roll back', steps: looksNoMore })
    expect(blind.broken.join(), `at point ${nth}`).toMatch(/changed units or configs when all was over/)
  }
})

/** Chance decides which of the two signs first. */
const twoSign = /is signed twice|two write at once/

/** Lets the node find its key, as if evha had not moved it. */
const keyStays = (sim: Sim): void => void sim.bugs.add('a key set aside is found')

/**
 * The old sequencer's host reboots right after the commit, and a cron job starts the node there before evha is back.
 */
const rebootedAfterCommit = (also: (sim: Sim) => void = () => undefined) =>
  simulate({
    seed: 1,
    nodes: 3,
    goal: 'migrate',
    quiet: true,
    prepare: (sim) => {
      // Otherwise node-1 is already a member of the cluster.
      idleDeadMen(sim)
      also(sim)
      const { source } = sim
      sim.meets = () => {
        if (sim.lastState !== 'commit.start') return
        sim.meets = () => undefined
        const cut = sim.unreached as Set<SimHost>
        cut.add(source)
        sim.reboot(source)
        // The host is up again after at most 20 s.
        sim.timeline.in(25_000, () => startPastUnit(sim))
        sim.timeline.in(35_000, () => cut.delete(source))
      }
    },
  })

test('the old sequencer finds no key when it is started without its unit after a reboot right after the commit', async () => {
  const { broken, state } = await rebootedAfterCommit()
  expect(broken).toEqual([])
  expect(state).toBe('done')
  // The reboot also removed the lock of the store.
  expect((await rebootedAfterCommit(keyStays)).broken.join()).toMatch(twoSign)
})

/** A rollback right after the first block of the cluster; the old sequencer is started while evha reads the stores. */
const startedWhileRanking = (nth: number, also: (sim: Sim) => void = () => undefined) =>
  simulate({
    seed: 1,
    nodes: 3,
    goal: 'roll back',
    quiet: true,
    faults: [
      { kind: 'kill before it', state: 'commit.rest', nth: 1 },
      { kind: 'something starts the node past its unit', state: 'rollback.rank', nth },
    ],
    prepare: (sim) => {
      // Otherwise node-1 is already a member of the cluster.
      idleDeadMen(sim)
      also(sim)
    },
  })

test('the old sequencer finds no key when it is started without its unit while a rollback reads the stores', async () => {
  const without: string[] = []
  for (let nth = 1; nth <= 24; nth += 3) {
    const { broken, state, faults } = await startedWhileRanking(nth)
    expect(faults, `at point ${nth}`).toHaveLength(2)
    expect(broken, `at point ${nth}`).toEqual([])
    expect(state, `at point ${nth}`).toBe('rolledBack')
    without.push(...(await startedWhileRanking(nth, keyStays)).broken)
  }
  expect(without.join()).toMatch(twoSign)
})

test('a peer with a torn copy that was never started does not prevent a rollback', async () => {
  let torn = 0
  // Chance decides whether the last pass repairs the torn files.
  for (let seed = 1; torn === 0 && seed <= 20; seed++) {
    const { broken, state } = await simulate({
      seed,
      nodes: 5,
      goal: 'roll back',
      quiet: true,
      prepare: (sim) => {
        const last = sim.hosts[4] as SimHost
        sim.meets = () => {
          // The last pass does not repair what an earlier one read while the chain ran.
          if (sim.lastState === 'window.sync') last.diskLies = true
          if (sim.lastState !== 'rollback.rank') return
          if (last.files.read(`${last.spec.home}/data/testapp/000001.vlog`)?.startsWith('torn') === true)
            torn++
          sim.meets = () => undefined
        }
      },
    })
    expect(broken, `seed ${seed}`).toEqual([])
    expect(state, `seed ${seed}`).toBe('rolledBack')
  }
  expect(torn).toBeGreaterThan(0)
})

test('while a peer is prepared and cleaned up again, nobody can start its unit too early', async () => {
  const started: string[] = []
  const tried: Record<string, number> = {}
  const seen = await simulate({
    seed: 1,
    nodes: 3,
    goal: 'abort in the window',
    quiet: true,
    prepare: (sim) => {
      sim.meets = (host) => {
        const service = host === sim.source ? null : host.systemd.service(host.spec.unit)
        if (service === null || !['preparePeers', 'abort.tidy'].includes(sim.lastState)) return
        tried[sim.lastState] = (tried[sim.lastState] ?? 0) + 1
        if (host.systemd.start(service) === '') started.push(`${host.name} in ${sim.lastState}`)
      }
    },
  })
  expect(started).toEqual([])
  expect(seen.broken).toEqual([])
  expect(seen.state).toBe('aborted')
  expect(Object.keys(tried)).toEqual(['preparePeers', 'abort.tidy'])
})

test('a wish that cannot be written is reported', () => {
  expect(() => writeControl('/nowhere/at/all', 'abort')).toThrow(EvhaError)
  expect(() => writeControl('/nowhere/at/all', 'abort')).toThrow(/could not be asked to abort/)
})

test('a source that reboots when it is asked for its decision costs the peers no Raft directory, and no height is signed twice', async () => {
  for (let nth = 5; nth <= 14; nth++) {
    const fault = { kind: 'host reboots', state: 'rollback.raftDirs', nth } as const
    const seen = await simulate({ seed: 5957101, nodes: 3, goal: 'roll back', faults: [fault], quiet: true })
    expect(seen.faults).toHaveLength(1)
    expect([seen.broken, seen.state], `at point ${nth}`).toEqual([[], 'rolledBack'])
  }
})
