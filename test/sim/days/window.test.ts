// Faults of the hosts in a migration, each with its required end.
import { expect } from 'vitest'
import type { Report } from '../../../src/run/api.ts'
import { startPastUnit } from '../faults.ts'
import { waitsForDa } from '../throwaway-node.ts'
import { type Day, toFinishGate, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'
import { after, atStart, before, byTheTest, fail, type Parts } from './parts.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`
const passphrase = '/etc/ev-node/passphrase'

/** The attempt goes back for this reason, and the old sequencer makes blocks. */
async function returns(today: Day, parts: Parts, why: RegExp | string): Promise<Report> {
  const report = await today.run(5, migrate, parts)
  expect(report.outcome).toBe('returned')
  expect(report.failure?.message).toMatch(why)
  expect(await today.nextBlock(10_000)).toBe('node-1 alone')
  return report
}

for (const hosts of [5, 7] as const)
  day(`a live chain goes from one sequencer to ${hosts} nodes`, { hosts }, async (today) => {
    const report = await today.migrated()
    expect(report).toMatchObject({ nodesVoting: hosts, nodesTotal: hosts, hashContinuity: true, forks: [] })
    expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
    for (const { name, systemd } of today.sim.hosts) expect(systemd.isEnabled(unit), name).toBe(true)
  })

day('a failure in the window restores the old sequencer; the next attempt migrates', async (today) => {
  await returns(today, { warmPeers: before(fail) }, byTheTest)
  expect(['node-2', 'node-3'].filter((peer) => today.isUp(peer))).toEqual([])
  expect((await today.resumedToTheEnd()).attempt).toBe(2)
})

day('the sequencer does not stop: the budget ends, it is killed, and it produces again', async (today) => {
  today.set('window.budgetSeconds', 12)
  let frozenAtMs = 0
  const freezes = () => {
    today.node('node-1').stopping = true
    frozenAtMs = today.sim.timeline.now
  }
  await returns(today, { stopSource: before(freezes) }, /budget|stop/)
  expect(today.sim.timeline.now - frozenAtMs).toBeLessThan(12_000 + 10_000)
})

day(
  'the sequencer is killed before its stop: its store names the last block, and the cluster continues',
  async (today) => {
    const report = await today.run(4, migrate, { stopSource: before(() => today.node('node-1').kill()) })
    expect(report).toMatchObject({ outcome: 'migrated', attempt: 1, hashContinuity: true, forks: [] })
    expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
  },
)

day('a build that neither closes its store nor takes marks is refused before the gate', async (today) => {
  for (const { files, spec } of today.sim.hosts)
    files.write(spec.binary, `${files.read(spec.binary)}${waitsForDa}\n`)
  const live = today.node('node-1')
  const { failure } = await today.run(3, migrate)
  expect(failure?.message).toMatch(
    /finality would stop; its last lines: .*"Error: shutdown timeout exceeded"/,
  )
  expect(today.node('node-1')).toBe(live)
  expect(live.writes).toBe(true)
})

day(
  'the disk of a peer fills in the final pass: the run returns, and migrates with free space',
  async (today) => {
    const { programs } = today.host('node-3')
    const fills = () =>
      programs.set('tar', ({ io }) => {
        io.err.write('tar: No space left on device\n')
        return 2
      })
    await returns(today, { finalSync: before(fills) }, /node-3/)
    programs.clear()
    await today.resumedToTheEnd()
  },
)

day(
  'the budget is spent: the old sequencer produces within 10 s, and `resume --budget` raises it',
  async (today) => {
    today.set('window.budgetSeconds', 10)
    let overMs = 0
    const hangs = before((context) => {
      overMs = context.windowDeadlineMs ?? 0
      return context.sleep(3_600_000)
    })
    const { failure } = await returns(today, { finalSync: hangs }, /budget/)
    expect(today.sim.timeline.now - overMs).toBeLessThan(10_000)
    expect(failure?.hint).toContain('evha resume --budget SECONDS')
    const { files, spec } = today.host('node-2')
    const copy = files.at(`${spec.home}/data`) ?? expect.fail('the copy is gone')
    await today.expectExit(4, 'resume --budget 99')
    expect(files.at(`${spec.home}/data`), 'the copy is kept').toBe(copy)
    // The journal keeps it for the next process.
    expect((await today.expectExit(4, 'resume')).said).toMatch(/budget.* 99(\.0)? s/)
  },
)

day(
  'another program takes the Raft port of the last needed peer in the window: the run returns',
  { holds: ['the last look at the Raft ports'] },
  async (today) => {
    const taken = after(() => {
      today.host('node-3').isRaftPortTaken = true
    })
    const { failure } = await returns(
      today,
      { proveEqual: taken },
      /^node-3: another process already listens on \S+$/,
    )
    expect(failure?.hint).toMatch(/^ss -ltnp .*; then `evha resume/)
  },
)

day('the node that makes the quorum does not start: node-1 joins in its place', async (today) => {
  const spoils = before(() => today.on('node-3', `mv ${passphrase} /root/passphrase`))
  const { failure } = await today.run(1, migrate, { startQuorum: spoils, startRest: before(fail) })
  expect(failure?.message).toBe(byTheTest)
  await today.expectExit(2, 'abort')
  expect(await today.nextBlock(15_000)).toBe('the cluster')
  await today.runOnHost('node-3', `mv /root/passphrase ${passphrase}; systemctl reset-failed ${unit}`)
  await today.resumedToTheEnd()
})

day(
  'the first leader dies right after its election: another one leads, and all vote',
  { hosts: 5 },
  async (today) => {
    const { cluster } = today.sim
    let killing: Promise<void> | undefined
    const kills = () => {
      killing ??= today.until('an election', () => cluster.leader !== null).then(() => cluster.leader?.kill())
    }
    expect((await today.run(4, migrate, { startQuorum: before(kills) })).nodesVoting).toBe(5)
    await killing
    await today.resumedToTheEnd()
  },
)

day(
  'two hosts are lost after the commit: the cluster produces; when they are back, all vote',
  { hosts: 5 },
  async (today) => {
    const loses = async () => {
      for (const name of ['node-4', 'node-5']) await today.runOnHost(name, `systemctl stop ${unit}`)
      today.cutOff('node-4', 'node-5')
    }
    expect((await today.run(1, migrate, { startRest: before(loses) })).failure).toMatchObject({
      kind: 'unreachable',
      message: expect.stringMatching(/node-[45]/),
    })
    expect(await today.nextBlock(15_000)).toBe('the cluster')
    today.reconnect()
    await today.resumedToTheEnd()
  },
)

day('evha waits for a peer that reboots during its preparation', async (today) => {
  let tries = 0
  const reboots = () => {
    if (tries++ === 0) today.sim.reboot(today.host('node-2'), 40_000)
  }
  expect((await today.run(4, migrate, { copySigner: before(reboots) })).outcome).toBe('migrated')
  expect(tries).toBeGreaterThan(1)
})

day(
  'a clock is 30 s off: check names it; if it steps in the window, nothing is signed twice',
  async (today) => {
    const host = today.host('node-3')
    host.clockOffsetMs = 30_000
    expect((await today.check(3)).blockers).toMatchObject([
      { host: 'node-3', what: expect.stringMatching(/^its clock is/) },
    ])
    host.clockOffsetMs = 0
    const steps = () => {
      host.clockOffsetMs = 30_000
    }
    expect((await today.type(migrate, { fence: before(steps) })).code).toBeOneOf([4, 5])
    await today.nextBlock()
  },
)

day('a hand starts the old unit after each step of the window, and is refused', async (today) => {
  const names = ['stopSource', 'finalSync', 'proveEqual', 'warmPeers', 'decide', 'startQuorum']
  const codes: Record<string, number | null> = {}
  const byHand = (name: string) =>
    after(async () => {
      codes[name] = (await today.on('node-1', `systemctl start ${unit}`)).code
    })
  await today.expectExit(4, migrate, Object.fromEntries(names.map((name) => [name, byHand(name)])))
  expect(codes).toEqual(Object.fromEntries(names.map((name) => [name, 1])))
})

day(
  'a second starter of the old node, by unit and by program, from the stop until after the commit',
  async (today) => {
    let [isGoing, starts] = [true, 0]
    const starter = async () => {
      for (; isGoing; starts++) {
        await today.on('node-1', `systemctl start ${unit}`)
        startPastUnit(today.sim)
        await today.wait(200)
      }
    }
    const stops = async () => {
      isGoing = false
      await today.wait(2_000)
    }
    await today.expectExit(4, migrate, { stopSource: after(() => void starter()), startRest: atStart(stops) })
    expect(starts).toBeGreaterThan(5)
  },
)

day(
  'cron starts the old program between the stop and the lock: it finds no key',
  { holds: ['the key that is set aside'] },
  async (today) => {
    const cron = async () => {
      await today.runOnHost('node-1', `systemctl stop ${unit}`)
      startPastUnit(today.sim)
      await today.wait(1_500)
    }
    await today.expectExit(4, migrate, { stopSource: before(cron) })
    expect(today.host('node-1').allLogs().join()).toContain('key file not found')
    expect(await today.nextBlock()).toBe('the cluster')
  },
)

for (const [fate, befall] of Object.entries({
  'that a person stops right after its start': (today: Day) =>
    today.runOnHost('node-3', `systemctl stop ${unit}`),
  'that hangs': async (today: Day) => {
    today.node('node-3').stopping = true
  },
}))
  day(`a member ${fate} is restarted: all vote`, async (today) => {
    let struck = ''
    const strikes = after(() => {
      struck = today.invocationOn('node-3')
      return befall(today)
    })
    expect(await today.run(0, `migrate RUNBOOK ${toTheEnd}`, { startRest: strikes })).toMatchObject({
      nodesVoting: 3,
    })
    expect(today.invocationOn('node-3')).not.toBe(struck)
  })

day(
  'a late joiner that exits at every start gets a Raft directory that was made apart: all vote',
  async (today) => {
    const spoils = after(() =>
      today.runOnHost('node-1', `rm ${today.host('node-1').spec.raftDir}/raft-log.db`),
    )
    const { nodesVoting, said } = await today.run(0, `migrate RUNBOOK ${toTheEnd}`, { startQuorum: spoils })
    expect(nodesVoting).toBe(3)
    expect(said).toContain('evha makes a new Raft directory and starts it (1 of 2)')
  },
)

day(
  'the cutover gate has waited for an hour: the copy is updated before the gate is shown again',
  async (today) => {
    await today.expectExit(4, 'migrate RUNBOOK')
    const { files, spec } = today.host('node-2')
    const copied = () => files.read(`${spec.home}/data/testapp/000001.vlog`)
    const first = copied()
    await today.wait(5_000)
    today.at.clockOffsetMs += 3_600_000
    expect((await today.run(4, 'resume')).state).toBe('gate.cutover')
    expect(copied()).not.toBe(first)
  },
)
