// @module-tag safety
// Three members become five, and then three again. Joining machines are bare, and leaving ones are down.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { heightOf, oneChain } from './blocks.ts'
import { attach, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest, hostsTest } from './hosts-test.ts'

async function migratedThree(hosts: Hosts): Promise<void> {
  const three = withSomeNodes(hosts.runbook, 'node-1', 'node-2', 'node-3')
  const made = await hosts.evha('migrate', three, '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
  expect(made.code, made.stderr).toBe(0)
}

async function replaced(hosts: Hosts, runbook: string, voting: number): Promise<void> {
  const ended = await hosts.evha('replace', runbook, '--json', ...confirm(hosts, 'replace'))
  expect(ended.code, ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({ outcome: 'replaced', nodesVoting: voting, nodesTotal: voting, forks: [] })
  expect(signedTwice(hosts)).toEqual([])
}

/** evha waits at the gate, and an abort there leaves a new host with its earlier files. */
async function calledOff(hosts: Hosts): Promise<void> {
  const names = async () => {
    const list = 'find /etc /opt /usr/local /var/lib -path /var/lib/docker -prune -o -print'
    // The backups of `useradd`, the host's own writes, and the journal of the run.
    const own = '-$|/systemd/|/containerd/|/evha$|/evha/(lease|runs)'
    return (await did(hosts, 'node-4', `${list} | grep -vE -e '${own}' | sort`)).stdout
  }
  const before = await names()
  const waiting = await hosts.evha('replace', hosts.runbook, '--json')
  expect(waiting.code, waiting.stderr).toBe(4)
  expect(await names()).not.toBe(before)
  const aborted = await hosts.evha('abort', '--json')
  expect(aborted.code, aborted.stderr).toBe(5)
  expect(await names()).toBe(before)
}

/** Two of five leave: one of the first members, and one that came later. */
async function shrunk(hosts: Hosts): Promise<void> {
  for (const host of ['node-2', 'node-5']) await did(hosts, host, 'systemctl disable --now ev-node.service')
  await replaced(hosts, withSomeNodes(hosts.runbook, 'node-1', 'node-3', 'node-4'), 3)
  await oneChain(hosts, ['node-1', 'node-3', 'node-4'])
}

hostsTest('a cluster of three machines grows to five and shrinks again', { tags: 'shard-4' }, () =>
  withHosts(5, async (hosts) => {
    await migratedThree(hosts)
    await calledOff(hosts)
    await replaced(hosts, hosts.runbook, 5)
    await oneChain(hosts, hosts.names)
    await shrunk(hosts)
  }),
)

async function containedThree(hosts: Hosts): Promise<void> {
  const put = await attach(hosts, '--yes')
  expect(put.code, put.stderr).toBe(0)
  await writeRunbook(hosts)
  await migratedThree(hosts)
}

/** evha is killed after a step of the switch. The hosts make blocks again by themselves, and a resume ends the run. */
async function killedAfter(hosts: Hosts, step: string, runbook: string, voting: number): Promise<void> {
  const gates = confirm(hosts, 'replace')
  const killed = await hosts.killedAt(`step.${step}.after`, 'replace', runbook, '--json', ...gates)
  expect(killed.code, killed.stderr).toBeNull()
  const from = await until('the source', () => heightOf(hosts, 'node-1'))
  await until('its next blocks', async () => ((await heightOf(hosts, 'node-1')) ?? 0) > from + 1 || undefined)
  const ended = await hosts.evha('resume', '--json', ...gates)
  expect(ended.code, ended.stderr).toBe(0)
  expect(JSON.parse(ended.stdout) as Report).toMatchObject({ outcome: 'replaced', nodesVoting: voting })
  expect(signedTwice(hosts)).toEqual([])
}

const inContainers = (work: (hosts: Hosts) => Promise<void>) => () =>
  withHosts(
    5,
    async (hosts) => {
      await containedThree(hosts)
      await work(hosts)
    },
    { compose: true },
  )

/** node-3 is retired, and node-4 takes its place. */
async function withFourthForThird(hosts: Hosts): Promise<string> {
  await did(hosts, 'node-3', 'systemctl disable --now ev-node.service')
  return withSomeNodes(hosts.runbook, 'node-1', 'node-2', 'node-4')
}

composeTest(
  'members in containers: an abort leaves the new hosts bare',
  { tags: 'shard-8' },
  inContainers(async (hosts) => {
    await calledOff(hosts)
    expect((await did(hosts, 'node-4', 'docker ps --all --quiet')).stdout).toBe('')
  }),
)

composeTest(
  'members in containers: evha is killed before the decision of a replacement',
  { tags: 'shard-10' },
  inContainers(async (hosts) => killedAfter(hosts, 'startWaiting', await withFourthForThird(hosts), 3)),
)

composeTest(
  'members in containers: three become five, although evha is killed after the decision',
  { tags: 'shard-11' },
  inContainers(async (hosts) => {
    await killedAfter(hosts, 'goOver', hosts.runbook, 5)
    await oneChain(hosts, hosts.names)
    for (const host of hosts.names)
      expect((await did(hosts, host, 'docker ps --format "{{.Names}}"')).stdout).toContain('ev-node-member')
  }),
)
