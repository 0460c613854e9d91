// Bad days of one cluster, one after the other, that need systemd, a network and hosts that are switched off.
import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { oneChain } from './blocks.ts'
import { addressOf, confirm, did, type Hosts, migrate, signedTwice, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const files = '/etc/systemd/system/ev-node.service /var/lib/ev-node/config/evnode.yaml'

async function checked(hosts: Hosts, code: number) {
  const ended = await hosts.evha('check', hosts.runbook, '--json')
  expect(ended.code, ended.stdout + ended.stderr).toBe(code)
  const report = JSON.parse(ended.stdout) as CheckReport
  return { ...report, blockers: report.findings.filter(({ level }) => level === 'blocks') }
}

const repair = (hosts: Hosts, node: string) =>
  hosts.evha('repair', hosts.runbook, node, ...confirm(hosts, 'repair'))

async function oldFilesComeBack(hosts: Hosts): Promise<void> {
  await did(hosts, 'node-1', 'tar -xmf /root/git.tar -C /; systemctl daemon-reload')
  expect((await checked(hosts, 3)).blockers).toMatchObject([
    { host: 'node-1', cure: `evha repair ${hosts.runbook} node-1` },
  ])
  expect((await hosts.on('node-1', 'systemctl restart ev-node.service')).code).toBe(1)
  await expect
    .poll(async () => (await hosts.on('node-1', 'journalctl -u ev-node.service -n 40')).stdout)
    .toContain('it would sign blocks beside its cluster')
  const repaired = await repair(hosts, 'node-1')
  expect(repaired.code, repaired.stderr).toBe(0)
  await oneChain(hosts, hosts.names)
}

async function raftPortIsDropped(hosts: Hosts): Promise<string> {
  const node = (await checked(hosts, 0)).nodes?.findLast(({ leads }) => !leads)?.node ?? ''
  const firewall = async (verb: string) => {
    for (const name of hosts.names.filter((one) => one !== node))
      await did(hosts, name, `ip rule ${verb} pref 9 to ${addressOf(node)} ipproto tcp dport 5001 blackhole`)
  }
  await firewall('add')
  await expect.poll(async () => (await hosts.evha('check', hosts.runbook)).code).toBe(3)
  expect(await checked(hosts, 3)).toMatchObject({
    state: 'degraded',
    spare: 0,
    blockers: [{ host: node, cure: expect.stringMatching(/^open TCP 5001 /) }],
  })
  const [restarted, repaired] = [
    await hosts.evha('restart', hosts.runbook, ...confirm(hosts, 'restart')),
    await repair(hosts, node),
  ]
  expect(restarted.code, restarted.stderr).toBe(3)
  expect(restarted.stderr).toContain(`not every node is in: ${node}`)
  expect(repaired.code, repaired.stderr).toBe(3)
  expect(repaired.stderr).toContain('open TCP 5001')
  await firewall('del')
  await expect.poll(async () => (await hosts.evha('check', hosts.runbook)).code).toBe(0)
  return node
}

async function volumeIsMissing(hosts: Hosts, node: string): Promise<void> {
  await did(
    hosts,
    node,
    `systemctl stop ev-node.service; mv /var/lib/ev-node /root/volume; mkdir /var/lib/ev-node
echo '/root/volume /var/lib/ev-node none bind,noauto 0 0' >> /etc/fstab`,
  )
  const cure = `attach the volume, then on ${node}: mount /var/lib/ev-node`
  expect((await checked(hosts, 3)).blockers).toMatchObject([{ host: node, cure }])
  const refused = await repair(hosts, node)
  expect(refused.code, refused.stderr).toBe(3)
  expect(refused.stderr).toContain('the volume at /var/lib/ev-node is not mounted')
  expect((await did(hosts, node, 'ls -A /var/lib/ev-node; mount /var/lib/ev-node')).stdout).toBe('')
  const repaired = await repair(hosts, node)
  expect(repaired.code, repaired.stderr).toBe(0)
}

async function hostsAreOff(hosts: Hosts): Promise<void> {
  await hosts.fault('kill', 'node-1')
  const degraded = await checked(hosts, 3)
  expect(degraded).toMatchObject({ state: 'degraded', spare: 0, blockers: [{ host: 'node-1' }] })
  expect(degraded.nodes?.map(({ isIn }) => isIn)).toEqual([false, true, true])
  await hosts.fault('kill', 'node-2')
  const down = await checked(hosts, 6)
  expect(down.state).toBe('down')
  expect(down.blockers.filter(({ cure }) => cure.startsWith('bring its host back')).length).toBe(2)
}

hostsTest(
  'old files, a dropped Raft port, a missing volume and hosts that are off are each named, with a cure',
  { tags: 'shard-4' },
  () =>
    withHosts(3, async (hosts) => {
      await did(hosts, 'node-1', `tar -cf /root/git.tar ${files}`)
      const made = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(made.code, made.stderr).toBe(0)
      await oldFilesComeBack(hosts)
      await volumeIsMissing(hosts, await raftPortIsDropped(hosts))
      expect(signedTwice(hosts)).toEqual([])
      await hostsAreOff(hosts)
    }),
)
