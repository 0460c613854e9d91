// Nights with a watcher: what it says, and when it repairs.
import { expect } from 'vitest'
import type { WatchEvent } from '../../../src/check/watch/events.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'
import { after, before, fail, type Parts } from './parts.ts'

const minutes = (count: number) => count * 60_000
const mayRepair = ` ${confirm('repair')}`
const followers = (today: Day) => today.sim.hosts.flatMap(({ name }) => (name === today.writer ? [] : name))
const stop = (today: Day, name: string) => today.runOnHost(name, `systemctl stop ${unit}`)

/** The watcher's sentences during `night`, a line each. */
async function watched(
  today: Day,
  flags: string,
  night: () => Promise<unknown>,
  parts: Parts = {},
): Promise<string> {
  const watching = today.expectExit(0, `watch RUNBOOK --json${flags}`, parts)
  await today.wait(20_000)
  try {
    await night()
  } finally {
    today.pressCtrlC()
    await watching
  }
  const lines = (await watching).stdout.trim().split('\n')
  return lines
    .map((line) => (JSON.parse(line) as WatchEvent).says)
    .filter((says) => !says.startsWith('warns'))
    .join('\n')
}

day(
  'a watcher names a failover and a member that stays out, and without the flag repairs nothing',
  async (today) => {
    await today.migrated()
    const leader = today.writer
    const said = await watched(today, '', async () => {
      // Simulated followers do not answer during an election, so it falls between two pulses of the watcher.
      await today.wait(1_500)
      await stop(today, leader)
      await today.wait(minutes(4))
      expect(today.isUp(leader)).toBe(false)
      await today.runOnHost(leader, `systemctl start ${unit}`)
      await today.wait(minutes(1))
    })
    expect(said).toMatch(
      new RegExp(`^${leader} leads\nthe cluster is healthy\n${leader} does not vote: its unit is stopped`),
    )
    expect(said).toContain(`failover: ${today.writer} leads in place of ${leader}`)
    expect(said.match(/^(blocks|resolved): [^:]+/gm)).toEqual([`blocks: ${leader}`, `resolved: ${leader}`])
    expect(said).toContain(`fix: evha repair ${today.runbook} ${leader} --state-dir`)
    expect(said.match(/^the cluster.*/gm)?.at(-1)).toBe('the cluster is healthy')
  },
)

day(
  'a watcher that reaches no host says unknown, calls nothing cured, and sees again later',
  async (today) => {
    await today.migrated()
    const [out = ''] = followers(today)
    await stop(today, out)
    const said = await watched(today, mayRepair, async () => {
      await today.wait(20_000)
      today.cutOff('node-1', 'node-2', 'node-3')
      await today.wait(minutes(4))
      today.reconnect()
      await today.wait(minutes(1))
    })
    expect(said.match(/^the cluster.*/gm)).toEqual([
      'the cluster is degraded',
      "the cluster's state is unknown",
      'the cluster is degraded',
    ])
    expect(said).not.toContain(`resolved: ${out}`)
    expect(said).not.toContain('repairing')
  },
)

day(
  'a member is repaired twice a day and five minutes apart, also by the watchers of two workstations',
  { holds: ['the limit of two repairs a day by watchers', "the pause between two watchers' repairs"] },
  async (today) => {
    await today.migrated()
    const [out = ''] = followers(today)
    const night = (leftMs: number, isRepaired: boolean) =>
      watched(today, mayRepair, async () => {
        await stop(today, out)
        await today.wait(leftMs)
        expect(today.isUp(out)).toBe(false)
        if (isRepaired) await today.until('the repair', () => today.isUp(out), minutes(3))
        await today.wait(30_000)
      })
    expect(await night(minutes(1), true)).toContain(`${out} is repaired`)
    expect(await today.run(0, 'report')).toMatchObject({ procedure: 'repair', outcome: 'repaired' })
    today.movesOn()
    expect(await night(minutes(3), true)).toMatch(/in the last 5 minutes.* is repaired/s)
    expect(await night(minutes(6), false)).toContain('repair it twice in the last 24 hours')
  },
)

day('two members of five are repaired one after the other', { hosts: 5 }, async (today) => {
  await today.migrated()
  const out = followers(today).slice(0, 2)
  const said = await watched(today, mayRepair, async () => {
    for (const name of out) await stop(today, name)
    await today.wait(minutes(4))
  })
  expect(said.match(/repairing node-\d|node-\d is repaired/g)).toEqual(
    out.flatMap((name) => [`repairing ${name}`, `${name} is repaired`]),
  )
  await today.check(0)
})

day('a watcher repairs nothing beside a run that waits, here or on another workstation', async (today) => {
  await today.migrated()
  const { run } = await today.run(4, 'restart RUNBOOK')
  const [out = ''] = followers(today)
  await stop(today, out)
  const night = () => watched(today, mayRepair, () => today.wait(minutes(2)))
  expect(await night()).toContain(`the run ${run} is not finished`)
  today.movesOn()
  expect(await night()).toContain(`the run ${run} of `)
  expect(today.isUp(out)).toBe(false)
})

day('a watcher leaves a member alone that a newer evha has changed', async (today) => {
  await today.migrated()
  const [out = ''] = followers(today)
  await today.runOnHost(today.writer, 'echo 99.0.0 > /var/lib/evha/release')
  await stop(today, out)
  const said = await watched(today, mayRepair, () => today.wait(minutes(2)))
  expect(said).toContain(`${out} is not repaired: evha 99.0.0 has changed these hosts`)
  expect(said).not.toContain('repairing')
})

day("a watcher's repair that fails, or is killed, leaves no run in the operator's way", async (today) => {
  await today.migrated()
  const [out = ''] = followers(today)
  await stop(today, out)
  const said = await watched(today, mayRepair, () => today.wait(minutes(2)), { startMember: before(fail) })
  expect(said).toMatch(/the repair of node-\d has failed: the test lets this step fail.* is aborted/s)
  await today.type(`watch RUNBOOK${mayRepair}`, { holdMember: after(() => today.kill()) })
  expect(await watched(today, mayRepair, () => today.wait(10_000))).toContain('is aborted')
  await today.expectExit(0, `repair RUNBOOK ${out}${mayRepair}`)
})

day('after a recovery the watcher does not tell the operator to stop the only sequencer', async (today) => {
  await today.migrated()
  await today.expectExit(0, `recover RUNBOOK ${confirm('recover')}`)
  const said = await watched(today, mayRepair, () => today.wait(minutes(2)))
  expect(said).toContain('a single sequencer runs')
  expect(said).not.toMatch(/systemctl stop|repairing|is down|does not vote/)
})

day('a watcher follows an edit of the runbook, and keeps the last good one', async (today) => {
  await today.migrated()
  const said = await watched(today, '', async () => {
    for (const value of ['soon', 40]) {
      today.set('window.budgetSeconds', value)
      await today.wait(20_000)
    }
    await stop(today, followers(today)[0] ?? '')
    await today.wait(10_000)
  })
  expect(said.match(/keeps the previous one|the runbook has changed|does not vote:/g)).toEqual([
    'keeps the previous one',
    'the runbook has changed',
    'does not vote:',
  ])
})

day('a watcher takes no approval but that of repairs on its own chain', async (today) => {
  expect((await today.expectExit(2, 'watch RUNBOOK --confirm repair=other')).said).toContain(
    'names another chain',
  )
  expect((await today.expectExit(2, `watch RUNBOOK ${confirm('recover')}`)).said).toContain(
    'cannot approve the gate recover',
  )
  expect((await today.expectExit(2, 'watch RUNBOOK --metrics localhost')).said).toContain('HOST:PORT')
})
