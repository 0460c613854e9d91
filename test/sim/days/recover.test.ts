// The source of a migration is lost before the commit, or the quorum of a cluster. Each day types the commands that evha prints.
import { expect } from 'vitest'
import { raftLogFile } from '../node-disk.ts'
import { confirm, type Day, toFinishGate, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`
const recover = (...gates: string[]) => `recover RUNBOOK --lost node-1 ${confirm(...gates)}`

/** evha is killed in the window, and node-1 is out of reach and starts nothing. */
async function losesSource(today: Day): Promise<void> {
  await today.killed('before', 'warmPeers', migrate)
  await today.runOnHost('node-1', `systemctl stop evha-dead-man-${unit}`)
  today.cutOff('node-1')
}

day('in the window: a peer continues from its copy, and only after the gate unseen', async (today) => {
  await losesSource(today)
  expect((await today.type('resume')).said).toContain(`evha recover ${today.runbook} --lost node-1`)
  const asked = await today.run(4, recover('recover'))
  expect(asked.state).toBe('gate.unseen')
  expect(asked.said).toContain('node-1 may have signed alone')
  await today.expectExit(5, 'abort')
  expect((await today.on('node-2', `systemctl start ${unit}`)).code).toBe(1)
  const { said, producing } = await today.run(0, recover('recover', 'unseen'))
  expect(said).toContain('node-1. It may start as a second sequencer and fork the chain. Keep it off')
  expect(said).toContain('was put away')
  expect(await today.nextBlock()).toBe(`${producing?.node} alone`)
})

day('a source that comes back during the recovery continues its migration', async (today) => {
  await losesSource(today)
  await today.expectExit(4, recover('recover'))
  today.reconnect()
  today.sim.reboot(today.host('node-1'))
  expect(await today.nextBlock()).toBe('node-1 alone')
  const { said } = await today.type(`resume ${confirm('recover', 'unseen')}`)
  expect(said).toMatch(/`evha abort[^`]*` ends this recovery; then `evha resume/)
  await today.expectExit(5, 'abort')
  await today.resumedToTheEnd()
})

day('before the first copy only a backup helps, and the printed commands lead on from it', async (today) => {
  const { files } = today.host('node-1')
  const backup = new Set(files.all().keys())
  await today.killed('before', 'copySigner', migrate)
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  today.cutOff('node-1')
  expect((await today.type(recover('recover', 'unseen'))).said).toMatch(
    /restore one from a backup.*`evha abort/,
  )

  // The backup knows nothing of the run.
  for (const path of [...files.all().keys()]) if (!backup.has(path)) files.remove(path)
  await today.runOnHost('node-1', `systemctl daemon-reload; systemctl start ${unit}`)
  today.reconnect()
  await today.expectExit(5, 'abort')
  await today.expectExit(0, `migrate RUNBOOK ${toTheEnd}`)
})

day('when every copy is torn, a peer fetches the chain from DA, and keeps its torn copy', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  today.cutOff('node-1')
  for (const { files, spec } of today.sim.hosts.slice(1))
    files.write(`${spec.home}/data/testapp/000001.vlog`, 'torn')
  const asked = await today.run(4, recover('recover'))
  expect(asked.said).toContain('node-2 fetches the chain from DA')
  expect(asked.state).toBe('gate.unseen')
  const { files, spec } = today.host('node-2')
  expect(files.read(`${spec.home}/evha-old/torn-${asked.run}/testapp/000001.vlog`)).toBe('torn')
  // A script that follows the last lines passes both gates.
  const printed = /A script adds (.*?), and the same --lost as before: evha resume/.exec(asked.said)?.[1]
  expect(printed?.replaceAll('CHAIN_ID', 'sim-chain')).toBe(confirm('recover', 'unseen'))
  await today.expectExit(0, `resume --lost node-1 ${confirm('recover', 'unseen')}`)
  expect(await today.nextBlock()).toBe('node-2 alone')
})

const others = ['node-1', 'node-2']
const withoutOthers = `recover RUNBOOK --lost ${others.join()} ${confirm('recover')}`

/** node-3 stops, the others make more blocks, and then evha no longer reaches them. */
async function leavesThirdBehind(today: Day): Promise<void> {
  await today.migrated()
  await today.runOnHost('node-3', `systemctl stop ${unit}`)
  await today.wait(60_000)
  today.cutOff(...others)
}

day('no sequencer starts beside a quorum that evha cannot reach', async (today) => {
  await leavesThirdBehind(today)
  expect((await today.run(3, withoutOthers)).failure?.message).toContain(
    'their members run and are a majority',
  )
  expect(await today.nextBlock()).toBe('the cluster')
})

day(
  'an approval counts only with the names of the lost hosts, and the survivor first fetches what DA has',
  async (today) => {
    await leavesThirdBehind(today)
    for (const name of others) await today.runOnHost(name, `systemctl stop ${unit}`)
    expect((await today.expectExit(2, 'recover RUNBOOK --lost node1')).said).toContain(
      'the runbook has no node node1',
    )
    expect((await today.expectExit(4, `recover RUNBOOK ${confirm('recover')}`)).said).toContain(
      'counts only together with --lost node-1,node-2',
    )
    await today.makesNoBlock(10_000)
    await today.expectExit(0, `resume --lost ${others.join()} ${confirm('recover')}`)
    expect(await today.nextBlock()).toBe('node-3 alone')
  },
)

day('a survivor whose Raft log cannot be read continues only after the gate unseen', async (today) => {
  await leavesThirdBehind(today)
  for (const name of others) await today.runOnHost(name, `systemctl stop ${unit}`)
  today.host('node-3').files.write(raftLogFile(today.host('node-3')), 'no log')
  const asked = await today.run(4, withoutOthers)
  expect(asked.state).toBe('gate.unseen')
  expect(asked.said).toContain('the Raft logs of node-3 are missing or cannot be read')
  await today.expectExit(0, `resume --lost ${others.join()} ${confirm('recover', 'unseen')}`)
  expect(await today.nextBlock()).toBe('node-3 alone')
})
