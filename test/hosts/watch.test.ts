// @module-tag safety
// A cluster's ordinary life: a night with two watchers, and the chores while users send. The real node gets five hosts.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { openKey } from '../../src/evnode/signer-key.ts'
import { blockBelow, recipe } from '../documented.ts'
import { writes } from '../fixes.ts'
import { includesHead, makesBlocks, oneChain } from './blocks.ts'
import { operator, passphrase } from './found-chain.ts'
import { addressOf, confirm, did, type Hosts, homeOf, migrate, realNode, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { committedBlocks, heightsWithTwoHashes } from './raft-logs.ts'
import { usersThrough, withRoute } from './users.ts'
import { leaderOf, repairing, startWatcher } from './watching.ts'
import { noSudo } from './worlds.ts'

const count = realNode ? 5 : 3
const timeout = realNode ? 1_500_000 : 600_000
const onAll = (hosts: Hosts, command: string) =>
  Promise.all(hosts.names.map(async (host) => (await did(hosts, host, command)).stdout))

const onCluster = (work: (hosts: Hosts) => Promise<void>) =>
  withHosts(
    count,
    async (hosts) => {
      await withRoute(hosts)
      const { code, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(code, stderr).toBe(0)
      await work(hosts)
      await oneChain(hosts, hosts.names)
      expect(heightsWithTwoHashes(await committedBlocks(hosts))).toEqual([])
      await includesHead(hosts, await leaderOf(hosts), 60_000)
    },
    { intake: '127.0.0.1:9090', evhaMs: timeout },
  )

async function losesNothing(hosts: Hosts, chore: () => Promise<unknown>, url?: string): Promise<void> {
  const users = await usersThrough(hosts, 2, chore, url)
  process.stdout.write(`${JSON.stringify(users)}\n`)
  expect(users).toMatchObject({ refused: 0, lost: 0, twice: 0 })
  expect(users.sent).toBeGreaterThan(5)
}

hostsTest(
  'two watchers repair a store that a power cut broke, once; one without sudo outlives its login',
  { tags: 'shard-7', timeout },
  () =>
    onCluster(async (hosts) => {
      const [first, second] = [
        startWatcher(hosts, 9464, repairing(hosts)),
        startWatcher(hosts, 9465, repairing(hosts)),
      ]
      let said = ''
      try {
        await first.shows(`evha_members_voting ${count}`, 'evha_last_complete')
        const victim = (await leaderOf(hosts)) === 'node-3' ? 'node-1' : 'node-3'
        // The guard heals what an ordinary cut leaves. Here the disk has the size of a file, and not yet its content.
        const manifest = `${homeOf(victim)}/data/testapp/MANIFEST`
        await did(
          hosts,
          victim,
          `systemctl kill -s STOP ev-node evha-guard-ev-node; cp ${manifest} /run/manifest
        dd if=/dev/zero of=${manifest} bs=8 count=1 conv=notrunc,fsync; dd if=/run/manifest of=${manifest} conv=notrunc`,
        )
        await hosts.fault('kill', victim)
        await first.shows(`evha_members_voting ${count - 1}`, 'evha_cluster_up 1')
        await hosts.fault('boot', victim)
        await first.shows(`evha_members_voting ${count}`)
        await expect
          .poll(async () => (await first.scrape()) + (await second.scrape()))
          .toContain('outcome="repaired"} 1')
      } finally {
        said = (await first.end()).stdout + (await second.end()).stdout
      }
      process.stdout.write(said)
      expect(said.match(/repairing/g)).toHaveLength(1)
      expect(JSON.parse((await hosts.evha('report', '--json')).stdout)).toMatchObject({
        outcome: 'repaired',
        repair: { done: 'store' },
      })

      await did(hosts, 'node-2', noSudo.breaks)
      const limited = startWatcher(hosts, 9464, recipe('evha watch RUNBOOK', { RUNBOOK: hosts.runbook }))
      try {
        const follows = ['evha_member_height{node="node-2"}', 'evha_member_role{node="node-2",role="out"} 0']
        const seen = await limited.shows(
          ...follows,
          'evha_cluster_up 1',
          'evha_heights_signed_twice 0',
          'evha_finding{id="no-sudo"',
        )
        expect(seen).not.toMatch(/^evha_(members_voting|last_complete)|severity="blocks"/m)
        const keys = `/home/${operator.name}/.ssh/authorized_keys`
        await did(hosts, 'node-2', `mv ${keys} /root/keys; ${noSudo.mends}; pkill -u ${operator.name}`)
        expect(await limited.shows('evha_finding{id="host-lost"')).not.toContain(follows[0])
        await did(hosts, 'node-2', `mv /root/keys ${keys}`)
        await limited.shows(`evha_members_voting ${count}`, 'evha_last_complete')
      } finally {
        await limited.end()
      }
    }),
)

hostsTest('the chores lose no transaction', { tags: 'shard-11', timeout }, () =>
  onCluster(async (hosts) => {
    const [leader, file] = [await leaderOf(hosts), join(hosts.stateDir, 'new-passphrase')]
    const values = { RUNBOOK: hosts.runbook, 'node-2': leader, './new-passphrase': file }
    const restart = (words: readonly string[]) =>
      losesNothing(hosts, async () => {
        const { code, stderr } = await hosts.evha(...words, ...confirm(hosts, 'restart'))
        expect(code, stderr).toBe(0)
      })
    await restart(recipe('evha restart RUNBOOK --node node-2', values))
    expect(await leaderOf(hosts)).not.toBe(leader)

    writeFileSync(file, '\uFEFFnëw pass\r\n')
    await onAll(hosts, 'umask 077; echo new-token > /etc/ev-node/da-token')
    await writes({ 'node.da': { tokenFile: '/etc/ev-node/da-token' } })(hosts, '')
    const change = recipe('evha restart RUNBOOK --passphrase-file ./new-passphrase', values)
    const dry = await hosts.evha(...change, '--reboot', '--dry-run')
    expect([dry.code, dry.stdout.includes('w pass')], dry.stderr).toEqual([0, false])
    await restart(change)
    for (const host of hosts.names)
      expect(hosts.file(host, `${homeOf(host)}/config/evnode.yaml`)).toContain('new-token')
    expect(
      new Set(
        await onAll(
          hosts,
          `stat -c '%U %a' ${passphrase}*; cat ${passphrase}; find /var/lib/*/config -name 'signer.json?*'`,
        ),
      ),
    ).toEqual(new Set(['ev-node 600\nnëw pass\n']))
    expect(
      openKey(hosts.file('node-1', '/var/lib/ev-node/config/signer.json') ?? '', 'a passphrase of the hosts'),
    ).toBeNull()

    // A cluster without evha must survive its reboots too.
    await onAll(hosts, blockBelow('operate.md', '## Stop using evha'))
    const boots = () => onAll(hosts, 'cat /proc/sys/kernel/random/boot_id')
    const before = await boots()
    await restart(recipe('evha restart RUNBOOK --reboot', values))
    expect((await boots()).filter((id) => before.includes(id))).toEqual([])

    const fix = () => hosts.evha('check', hosts.runbook, '--fix', '--yes')
    const proxy = `evha-proxy-${hosts.chain}`
    await writes({ 'traffic.listen': 8080 })(hosts, '')
    expect((await fix()).code).toBe(0)
    await losesNothing(
      hosts,
      async () => {
        await writes({ 'traffic.proxies.0.retired': true, 'traffic.proxies.1': { name: 'node-1' } })(
          hosts,
          '',
        )
        expect((await fix()).stderr).toContain('it still gets requests')
      },
      `http://${addressOf('da')}:8080/tx`,
    )
    await losesNothing(
      hosts,
      async () => expect((await fix()).code).toBe(0),
      `http://${addressOf('node-1')}:8080/tx`,
    )
    expect(
      (
        await hosts.on(
          'da',
          `systemctl is-active ${proxy}; find /etc/systemd /var/lib/evha-proxy -name '*${hosts.chain}*'`,
        )
      ).stdout,
    ).toBe('inactive\n')
    await makesBlocks(hosts, 'node-1')
  }),
)
