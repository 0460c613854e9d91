// @module-tag safety
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf, oneChain } from './blocks.ts'
import { changesOf, contentsOf, filesOf } from './files.ts'
import { dropIn, guard, unit, wants } from './found-chain.ts'
import { confirm, type Hosts, homeOf, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

hostsTest(
  'a live chain goes from one sequencer to five machines, and survives a power cut and a reboot',
  () =>
    withHosts(5, async (hosts) => {
      await clockIsOutOfReach(hosts)
      await Promise.all(hosts.names.map((host) => hosts.on(host, 'rm /usr/bin/rsync')))
      const files = filesOf(hosts)
      const plan = await planned(hosts)
      const gone = await hosts.evha(
        'migrate',
        plan,
        '--json',
        ...confirm(hosts, 'cutover', 'commit', 'finish'),
      )
      expect(gone.code, gone.stderr).toBe(0)
      const report = JSON.parse(gone.stdout) as Report
      // Root and sudo, IPv4 and IPv6: the source itself reaches all hosts. `finishedAsPromised` checks that nothing is
      // left of the means for that.
      expect(gone.stderr).toContain('node-1 sends straight to node-2, node-3, node-4, node-5')
      expect(report).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 5,
        nodesTotal: 5,
        hashContinuity: true,
        forks: [],
      })
      expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
      await oneChain(hosts, hosts.names)
      await finishedAsPromised(hosts, files)

      const head = (await heightOf(hosts, 'node-2')) ?? 0
      await hosts.fault('kill', 'node-1')
      await hosts.on('node-4', 'systemctl reboot')
      await hosts.fault('boot', 'node-1')
      await until('all five again', async () => {
        const heads = await Promise.all(hosts.names.map((host) => heightOf(hosts, host)))
        return heads.every((at) => at !== undefined && at > head + 3) ? true : undefined
      })
      await oneChain(hosts, hosts.names)
      expect(signedTwice(hosts)).toEqual([])
    }),
)

/**
 * A host cannot set the clock, which is this machine's own: CAP_SYS_TIME (25 in linux/capability.h) is missing in its
 * bounds.
 */
async function clockIsOutOfReach(hosts: Hosts): Promise<void> {
  for (const host of hosts.names) {
    const { stdout } = await hosts.on(host, "sed -n 's/^CapBnd:[[:space:]]*//p' /proc/1/status")
    expect((BigInt(`0x${stdout.trim()}`) >> 25n) & 1n, host).toBe(0n)
  }
}

/** Prints and saves the plan, which changes no file of any host. Returns the saved plan. */
async function planned(hosts: Hosts): Promise<string> {
  const contents = contentsOf(hosts)
  const file = join(hosts.stateDir, 'plan.json')
  const told = await hosts.evha('plan', hosts.runbook, '--commands', '--out', file)
  expect(told.code, told.stderr).toBe(0)
  expect(told.stdout).toContain('Step by step, with the commands')
  expect(contentsOf(hosts)).toEqual(contents)
  return file
}

/** By docs/dev/files-on-hosts.md: nothing else changed, and the source's old files are kept. */
async function finishedAsPromised(hosts: Hosts, before: ReadonlyMap<string, string>): Promise<void> {
  const after = filesOf(hosts)
  const laid = ['evnode.yaml', 'genesis.json', 'node_key.json', 'signer.json'].map((one) => `/config/${one}`)
  const fence = [
    ...['91-evha-member.conf', 'evha-member-fence.sh'].map((one) => `${unit}.d/${one}`),
    ...guard,
  ]
  const onSource = ['/var/lib/evha', ...fence].map((path) => `node-1 ${path}`)
  const onPeers = hosts.names
    .slice(1)
    .flatMap((host) => [
      ...['', '/config', ...laid].map((path) => `${host} ${homeOf(host)}${path}`),
      ...[unit, `${unit}.d`, ...fence, wants, '/var/lib/evha'].map((path) => `${host} ${path}`),
    ])
  const config = `${homeOf('node-1')}/config/evnode.yaml`
  expect(changesOf(before, after)).toEqual({
    ...Object.fromEntries([...onPeers, ...onSource].map((path) => [path, 'new'])),
    [`node-1 ${unit}`]: 'changed',
    [`node-1 ${config}`]: 'changed',
    [`node-1 ${dropIn}`]: 'gone',
  })
  const old = '/var/lib/evha/old'
  expect(after.get(`node-1 ${old}/ev-node.service.txt`)).toBe(before.get(`node-1 ${unit}`))
  expect(after.get(`node-1 ${old}/evnode.yaml`)).toBe(before.get(`node-1 ${config}`))
  expect(after.get(`node-1 ${old}/10-limits.conf`)).toBe(before.get(`node-1 ${dropIn}`))
  // Owners and modes: a changed file has those of the old one.
  const rights = (found: ReadonlyMap<string, string>, path: string) => found.get(path)?.split(' ').slice(0, 2)
  for (const path of [unit, config])
    expect(rights(after, `node-1 ${path}`)).toEqual(rights(before, `node-1 ${path}`))
  for (const host of hosts.names.slice(1)) {
    const signer = await hosts.on(host, `stat -c '%U %a' ${homeOf(host)}/config/signer.json`)
    expect(signer.stdout).toBe('ev-node 600\n')
  }
}
