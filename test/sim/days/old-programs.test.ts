// A new run asks for `check --fix` beside the guard of another evha, and that command can always end the demand.
import { expect } from 'vitest'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'

const dropIns = `/etc/systemd/system/${unit}.d`
const spares = `/etc/systemd/system.attached/${unit}.d`
const guard = `${spares}/evha-guard.sh`
const replace = `replace RUNBOOK ${confirm('replace')}`
const binary = '/usr/local/bin/testapp'
const members = ['node-1', 'node-2', 'node-3']

async function ageGuards(today: Day): Promise<void> {
  for (const name of members) await today.runOnHost(name, `echo '# older' >> ${guard}`)
}

async function oldCluster(today: Day): Promise<void> {
  today.names(1, 2, 3)
  await today.migrated()
  await ageGuards(today)
}

async function lose(today: Day, name: string): Promise<void> {
  await today.runOnHost(name, `systemctl stop ${unit}`)
  today.cutOff(name)
  await today.nextBlock()
}

/** Returns the printed command. */
async function isRefused(today: Day, line: string): Promise<string> {
  const { said } = await today.expectExit(3, line)
  expect(said).toContain('another version of evha has installed the guard of node-1')
  expect(said).toContain('changed: nothing')
  return `${/evha check \S+ --fix/.exec(said)?.[0] ?? expect.fail(said)} --yes`
}

day('a restart, a halt and a drill ask for check --fix, and a repair does not', async (today) => {
  await oldCluster(today)
  await today.runOnHost('node-3', `systemctl stop ${unit}`)
  await today.expectExit(0, `repair RUNBOOK node-3 ${confirm('repair')}`)
  const before = members.map((name) => today.invocationOn(name))
  await isRefused(today, 'drill RUNBOOK')
  await isRefused(today, 'restart RUNBOOK --together')
  await today.expectExit(0, await isRefused(today, `restart RUNBOOK ${confirm('restart')}`))
  expect(members.map((name) => today.invocationOn(name))).toEqual(before)
  await today.expectExit(0, `resume ${confirm('restart')}`)
})

day('a restart that has begun is resumed beside old guards', async (today) => {
  await today.migrated()
  await today.expectExit(4, 'restart RUNBOOK')
  await ageGuards(today)
  await today.expectExit(0, `resume ${confirm('restart')}`)
})

day('check --fix ends the demand while a member is down', async (today) => {
  await oldCluster(today)
  await lose(today, 'node-3')
  today.set('node.da', { address: 'http://10.0.0.9:7980' })
  const restart = `restart RUNBOOK --without node-3 ${confirm('restart')}`
  await today.expectExit(3, await isRefused(today, restart))
  await today.expectExit(0, restart)
})

day('check --fix ends the demand with a runbook that replaces a lost member', { hosts: 5 }, async (today) => {
  await oldCluster(today)
  await lose(today, 'node-3')
  today.names(1, 2, 4)
  await today.expectExit(3, await isRefused(today, replace))
  expect(await today.run(0, replace)).toMatchObject({ outcome: 'replaced', nodesVoting: 3 })
})

day('a replacement asks for it before the operator stops a leaver', { hosts: 5 }, async (today) => {
  await oldCluster(today)
  today.names(1, 2, 4)
  await today.expectExit(3, await isRefused(today, replace))
  expect((await today.expectExit(3, replace)).said).toContain('is being removed but still runs')
})

day('a member without a guard, or with other values for it, holds up no restart', async (today) => {
  await today.migrated()
  await today.runOnHost('node-2', `echo off >> ${spares}/evha-guard.values`)
  // An installation that fails leaves the program, and no drop-in.
  await today.runOnHost(
    'node-3',
    `echo '# older' >> ${guard}; rm ${dropIns}/94-evha-guard.conf ${spares}/94-evha-guard.conf; systemctl daemon-reload`,
  )
  await today.expectExit(4, 'restart RUNBOOK')
})

/** The unit then looks like a container's, and its program is not the launcher of this evha. */
const asInContainer = `mkdir -p ${dropIns}
printf '[Service]\\nExecStopPost=${binary} evha-end\\n' > ${dropIns}/50-container.conf; systemctl daemon-reload`

day('a migration and a restart ask for check --fix beside an old launcher', async (today) => {
  await today.runOnHost('node-1', asInContainer)
  expect((await today.check(3)).blockers).toContainEqual(
    expect.objectContaining({ id: 'launcher-old', host: 'node-1', fix: expect.anything() }),
  )
  expect((await today.expectExit(3, 'migrate RUNBOOK')).said).toMatch(/launcher of another version.* --fix/)
  await today.runOnHost('node-1', `rm ${dropIns}/50-container.conf; systemctl daemon-reload`)
  await today.migrated()
  await today.runOnHost('node-2', asInContainer)
  expect((await today.expectExit(3, 'restart RUNBOOK')).said).toContain('the launcher of node-2')
})

day(
  'check --fix restores a guard and a fence from nothing, and is not the cure of its own failure',
  async (today) => {
    await today.migrated()
    const blocker = `${spares}/evha-guard.values.new`
    await today.runOnHost(
      'node-2',
      `rm -r ${dropIns} ${spares}; mkdir -p ${blocker}; systemctl daemon-reload`,
    )
    const { said } = await today.expectExit(3, 'check RUNBOOK --fix --yes')
    expect(said).toContain('repeating it will not help')
    expect(said).not.toMatch(/evha check \S+ --fix/)
    await today.runOnHost('node-2', `rm -r ${spares} ${dropIns}; systemctl daemon-reload`)
    await today.expectExit(0, 'check RUNBOOK --fix --yes')
    expect((await today.check(0)).findings.filter(({ fix }) => fix !== undefined)).toEqual([])
  },
)
