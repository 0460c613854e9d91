// @module-tag safety
// Bad days of a cluster that need systemd, a network and hosts that are switched off.
import { expect } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { includesHead, makesBlocks, oneChain } from './blocks.ts'
import {
  addressOf,
  confirm,
  did,
  type Hosts,
  migrate,
  realNode,
  run,
  script,
  signedTwice,
  withHosts,
} from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const count = realNode ? 5 : 3
/** How many more may fail while one member is out. */
const spareOfRest = (count - 3) / 2
/** A quorum, with the source. */
const lost = ['node-1', 'node-2', 'node-3'].slice(0, (count + 1) / 2)

const files = '/etc/systemd/system/ev-node.service /var/lib/ev-node/config/evnode.yaml'

async function checked(hosts: Hosts, code: number) {
  const ended = await hosts.evha('check', hosts.runbook, '--json')
  expect(ended.code, ended.stdout + ended.stderr).toBe(code)
  const report = JSON.parse(ended.stdout) as CheckReport
  return { ...report, blockers: report.findings.filter(({ level }) => level === 'blocks') }
}

const repair = (hosts: Hosts, node: string) =>
  hosts.evha('repair', hosts.runbook, node, ...confirm(hosts, 'repair'))

async function finalFilesAreOffered(hosts: Hosts, printed: string): Promise<void> {
  const [copy = 'false'] = /\(umask 077; ssh .* > node-1\.tar\)/.exec(printed) ?? []
  const typed = await run(script, [
    'within',
    'sh',
    '-c',
    `cd ${hosts.stateDir} && ${copy} && tar -xOf node-1.tar`,
  ]).ended
  expect(typed).toMatchObject({ stderr: '', stdout: (await did(hosts, 'node-1', `cat ${files}`)).stdout })
}

async function oldFilesComeBack(hosts: Hosts): Promise<void> {
  await did(hosts, 'node-1', 'tar -xmf /root/git.tar -C /; systemctl daemon-reload')
  expect((await checked(hosts, 3)).blockers).toMatchObject([
    { host: 'node-1', cure: `evha repair ${hosts.runbook} node-1 --state-dir ${hosts.stateDir}` },
  ])
  expect((await hosts.on('node-1', 'systemctl restart ev-node.service')).code).toBe(1)
  await expect
    .poll(async () => (await hosts.on('node-1', 'journalctl -u ev-node.service -n 40')).stdout)
    .toContain('it would sign blocks beside its cluster')
  const repaired = await repair(hosts, 'node-1')
  expect(repaired.code, repaired.stderr).toBe(0)
  await oneChain(hosts, hosts.names)
}

async function raftPortIsDropped(hosts: Hosts): Promise<void> {
  const node = (await checked(hosts, 0)).nodes?.slice(1, 3).findLast(({ leads }) => !leads)?.node ?? ''
  const firewall = async (verb: string) => {
    for (const name of hosts.names.filter((one) => one !== node))
      await did(hosts, name, `ip rule ${verb} pref 9 to ${addressOf(node)} ipproto tcp dport 5001 blackhole`)
  }
  await firewall('add')
  await expect.poll(async () => (await hosts.evha('check', hosts.runbook)).code).toBe(3)
  expect(await checked(hosts, 3)).toMatchObject({
    state: 'degraded',
    spare: spareOfRest,
    blockers: [{ host: node, cure: expect.stringMatching(/^open TCP 5001 /) }],
  })
  expect(JSON.parse((await hosts.evha('explain', '--json')).stdout)).toMatchObject({
    producing: { state: 'degraded', spare: spareOfRest, says: expect.stringContaining(`out: ${node}`) },
  })
  const [restarted, repaired] = [
    await hosts.evha('restart', hosts.runbook, ...confirm(hosts, 'restart')),
    await repair(hosts, node),
  ]
  expect(restarted.code, restarted.stderr).toBe(3)
  expect(restarted.stderr).toMatch(new RegExp(`${node}: .* cannot reach its Raft port`))
  expect(repaired.code, repaired.stderr).toBe(3)
  expect(repaired.stderr).toContain('open TCP 5001')
  await firewall('del')
  await expect.poll(async () => (await hosts.evha('check', hosts.runbook)).code).toBe(0)
}

/** The leader keeps its own connections, so only the next election would show this. */
async function leadersPortIsDropped(hosts: Hosts): Promise<void> {
  const leader = (await checked(hosts, 0)).nodes?.find(({ leads }) => leads)?.node ?? ''
  const rule = 'INPUT -p tcp --dport 5001 --syn -j DROP'
  await did(hosts, leader, `iptables -I ${rule}`)
  expect((await checked(hosts, 3)).blockers).toMatchObject([{ id: 'raft-port-closed', host: leader }])
  const restarted = await hosts.evha('restart', hosts.runbook, ...confirm(hosts, 'restart'))
  expect(restarted.code, restarted.stderr).toBe(3)
  expect(restarted.stderr).toContain('5001')
  await did(hosts, leader, `iptables -D ${rule}`)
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
  // The unit mounts its volume at a boot, unless the volume is detached.
  await did(
    hosts,
    node,
    "sed -i 's#^/root/volume#/root/detached#; s/none bind,noauto/ext4 noauto/' /etc/fstab",
  )
}

/** A survivor that led gives up its last block (docs/recover.md), and the stand-in fetches none from DA. */
async function lastLostOneLeads(hosts: Hosts): Promise<void> {
  const leader = async () => {
    await expect.poll(async () => (await hosts.evha('check', hosts.runbook)).code).toBe(0)
    return (await checked(hosts, 0)).nodes?.find(({ leads }) => leads)?.node ?? ''
  }
  let leads = await leader()
  for (let turns = 0; turns < 8 && !lost.slice(1).includes(leads); turns++) {
    await did(hosts, leads, 'systemctl restart ev-node.service')
    leads = await leader()
  }
  expect(lost.slice(1)).toContain(leads)
}

async function hostsAreOff(hosts: Hosts): Promise<void> {
  await lastLostOneLeads(hosts)
  await hosts.fault('kill', 'node-1')
  const degraded = await timed('check with one host off', () => checked(hosts, 3))
  expect(degraded).toMatchObject({ state: 'degraded', spare: spareOfRest, blockers: [{ host: 'node-1' }] })
  expect(degraded.nodes?.filter(({ isIn }) => !isIn)).toMatchObject([{ node: 'node-1' }])
  await Promise.all(lost.slice(1).map((name) => hosts.fault('kill', name)))
  const down = await timed('check without a quorum', () => checked(hosts, 6))
  expect(down.state).toBe('down')
  const explained = await timed('explain without a quorum', () => hosts.evha('explain'))
  expect(explained.code, explained.stdout).toBe(6)
  expect(down.blockers.filter(({ cure }) => cure.startsWith('bring its host back')).length).toBe(lost.length)
  expect(down.blockers[0]?.cure).toContain(`evha recover ${hosts.runbook}`)
}

async function recovered(hosts: Hosts, without: readonly string[]): Promise<Report> {
  const named = without.length === 0 ? [] : ['--lost', without.join()]
  const ended = await hosts.evha('recover', hosts.runbook, '--json', ...named, ...confirm(hosts, 'recover'))
  expect(ended.code, ended.stderr).toBe(0)
  return JSON.parse(ended.stdout) as Report
}

async function recoversAndMigrates(hosts: Hosts): Promise<void> {
  const { producing, steps } = await timed('recover', () => recovered(hosts, lost))
  process.stdout.write(`${steps.map(({ state, durationMs }) => `${state} ${durationMs} ms`).join(', ')}\n`)
  await makesBlocks(hosts, producing?.node ?? '')
  await timed('the head on DA', () => includesHead(hosts, producing?.node ?? '', 120_000))
  // Fewer than a quorum come back at once.
  for (const [back, still] of [
    [lost.slice(1), ['node-1']],
    [['node-1'], []],
  ] as const) {
    await Promise.all(back.map((name) => hosts.fault('boot', name)))
    expect((await recovered(hosts, still)).producing?.node).toBe(producing?.node)
  }
  // node-2 came back without its volume, and was fenced all the same.
  await did(hosts, 'node-2', 'mount --bind /root/volume /var/lib/ev-node')
  expect((await hosts.on('node-2', 'systemctl start ev-node.service')).code).toBe(1)
  await recovered(hosts, [])
  const again = await migrate(hosts, 'cutover', 'commit', 'finish')
  expect(again.code, again.stderr).toBe(0)
  process.stdout.write(`migrated again with a gap of ${again.report.gapMs} ms\n`)
  await oneChain(hosts, hosts.names)
}

async function timed<T>(what: string, work: () => Promise<T>): Promise<T> {
  const startedMs = performance.now()
  const result = await work()
  process.stdout.write(`${what}: ${Math.round(performance.now() - startedMs)} ms\n`)
  return result
}

hostsTest(
  'old files and a dropped Raft port are each named, with a cure',
  { tags: 'shard-10', timeout: 900_000 },
  () =>
    withHosts(count, async (hosts) => {
      await did(hosts, 'node-1', `tar -cf /root/git.tar ${files}`)
      const made = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(made.code, made.stderr).toBe(0)
      await finalFilesAreOffered(hosts, made.stderr)
      await oldFilesComeBack(hosts)
      await leadersPortIsDropped(hosts)
      await raftPortIsDropped(hosts)
      expect(signedTwice(hosts)).toEqual([])
    }),
)

hostsTest(
  'a missing volume and hosts that are off are each named, with a cure; a lost quorum is recovered and migrated again',
  { tags: 'shard-10', timeout: 900_000 },
  () =>
    withHosts(count, async (hosts) => {
      const made = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(made.code, made.stderr).toBe(0)
      await volumeIsMissing(hosts, 'node-2')
      await hostsAreOff(hosts)
      await recoversAndMigrates(hosts)
      expect(signedTwice(hosts)).toEqual([])
    }),
)
