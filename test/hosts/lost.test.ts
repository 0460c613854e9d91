// @module-tag safety
// The workstation is lost for good, and nobody types a command. The hosts must reach a chain that produces by
// themselves.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { chainOf, oneChain } from './blocks.ts'
import { confirm, type Hosts, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

/** Longer than any of these returns may take. */
const backMaxMs = 60_000

/** The time from the end of evha to the next block of any signer, in ms. */
async function untilNextBlock(hosts: Hosts, place: string, ...args: string[]): Promise<number> {
  const gates = confirm(hosts, 'cutover', 'commit', 'rollback')
  const killed = await hosts.killedAt(place, ...args, '--json', ...gates)
  const killedMs = Date.now()
  expect(killed.code, `${place}: ${killed.stderr}`).toBeNull()
  const nextMs = await until(`a block after the kill at ${place}`, async () => {
    const chains = await Promise.all(hosts.names.map((host) => chainOf(hosts, host, 1)))
    return chains.flatMap((chain) => chain?.timesMs ?? []).find((timeMs) => timeMs > killedMs)
  })
  const tookMs = nextMs - killedMs
  process.stdout.write(`killed at ${place}: the next block after ${(tookMs / 1_000).toFixed(1)} s\n`)
  expect(tookMs, place).toBeLessThan(backMaxMs)
  return tookMs
}

/** A later resume brings the run to its end with every node in. */
async function resumedToTheEnd(hosts: Hosts): Promise<void> {
  const resumed = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
  expect(JSON.parse(resumed.stdout) as Report, resumed.stderr).toMatchObject({
    outcome: 'migrated',
    nodesVoting: hosts.names.length,
    hashContinuity: true,
  })
  await oneChain(hosts, hosts.names)
  expect(signedTwice(hosts)).toEqual([])
}

hostsTest(
  'evha is killed right after the commit: node-1 joins the waiting members, and the cluster produces',
  () =>
    withHosts(3, async (hosts) => {
      await untilNextBlock(hosts, 'step.decide.after', 'migrate', hosts.runbook)
      expect(hosts.file('node-1', '/var/lib/evha/decision')).toMatch(/^committed /)
      await resumedToTheEnd(hosts)
    }),
)

/** The cluster runs, and the run waits at its last gate. */
async function migrated(hosts: Hosts): Promise<void> {
  const gates = confirm(hosts, 'cutover', 'commit')
  const gone = await hosts.evha('migrate', hosts.runbook, '--json', ...gates)
  expect(JSON.parse(gone.stdout) as Report, gone.stderr).toMatchObject({ state: 'gate.finish' })
}

/** `resume` sees what the hosts have done, and does not stop the cluster again. */
async function goesOnWithCluster(hosts: Hosts): Promise<void> {
  const resumed = await hosts.evha('resume', '--json')
  expect(resumed.stderr).toContain('the hosts have ended the rollback')
  expect(JSON.parse(resumed.stdout) as Report).toMatchObject({
    state: 'gate.finish',
    nodesVoting: hosts.names.length,
  })
}

/** A second rollback reaches its end: node-1 continues alone. */
async function rolledBackToTheEnd(hosts: Hosts): Promise<void> {
  const back = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback'))
  expect(JSON.parse(back.stdout) as Report, back.stderr).toMatchObject({ outcome: 'rolledBack' })
  await oneChain(hosts, ['node-1'])
  expect(signedTwice(hosts)).toEqual([])
}

hostsTest(
  'evha is killed in a rollback: the hosts start the cluster again until the commit is taken back, and then the sequencer',
  { tags: 'shard-3' },
  () =>
    withHosts(3, async (hosts) => {
      const decision = () => hosts.file('node-1', '/var/lib/evha/decision')
      await migrated(hosts)
      await untilNextBlock(hosts, 'step.restoreBest.after', 'rollback')
      expect(decision()).toMatch(/^committed /)
      await goesOnWithCluster(hosts)
      await untilNextBlock(hosts, 'step.moveRaftDirs.after', 'rollback')
      expect(decision()).toMatch(/^returned /)
      await rolledBackToTheEnd(hosts)
    }),
)

hostsTest(
  'evha is killed right after the commit, and all hosts lose their power: the cluster produces',
  { tags: 'shard-12' },
  () =>
    withHosts(3, async (hosts) => {
      const gates = confirm(hosts, 'cutover', 'commit')
      expect(
        (await hosts.killedAt('step.decide.after', 'migrate', hosts.runbook, '--json', ...gates)).code,
      ).toBeNull()
      await hosts.fault('kill', ...hosts.names)
      await hosts.fault('boot', ...hosts.names)
      const bootedMs = Date.now()
      await until('a block of the cluster', async () => {
        const chain = await chainOf(hosts, 'node-1', 1)
        return chain?.timesMs.find((timeMs) => timeMs > bootedMs)
      })
      await resumedToTheEnd(hosts)
    }),
)
