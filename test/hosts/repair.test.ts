// @module-tag safety
// A machine of a cluster loses its disk. After the repair it is a member again, and its node runs as the same user.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { oneChain } from './blocks.ts'
import { attach, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, migrate, signedTwice, withHosts } from './hosts.ts'
import { composeTest, hostsTest } from './hosts-test.ts'

const loseDisk = 'systemctl stop ev-node.service; rm -rf /var/lib/ev-node/*'

/** Removes everything except Docker. */
const becomeNew = `systemctl disable --now ev-node.service
docker rm --force ev-node-member
docker image prune --all --force
rm -rf /etc/ev-node /opt/ev-node /var/lib/ev-node /var/lib/evha /etc/systemd/system/ev-node.service*
systemctl daemon-reload`

async function migrated(hosts: Hosts): Promise<void> {
  const made = await migrate(hosts, 'cutover', 'commit', 'finish')
  expect(made.code, made.stderr).toBe(0)
}

/** Damages node-3 of three, and repairs it with evha. */
async function repairedAfter(hosts: Hosts, fate: string): Promise<void> {
  const starts = async () => {
    const shown = ['node-1', 'node-2'].map((name) =>
      hosts.on(name, 'systemctl show ev-node.service --property=InvocationID'),
    )
    return (await Promise.all(shown)).map(({ stdout }) => stdout)
  }
  const before = await starts()
  await did(hosts, 'node-3', fate)
  const ended = await hosts.evha('repair', hosts.runbook, 'node-3', '--json', ...confirm(hosts, 'repair'))
  expect(ended.code, ended.stderr).toBe(0)
  expect(JSON.parse(ended.stdout) as Report).toMatchObject({ ok: true, nodesVoting: 3, forks: [] })
  expect(await starts()).toEqual(before)
  await oneChain(hosts, hosts.names)
  expect(signedTwice(hosts)).toEqual([])
}

hostsTest(
  'a machine that has lost its disk votes again, and the others were not restarted',
  { tags: 'shard-3' },
  () =>
    withHosts(3, async (hosts) => {
      await migrated(hosts)
      await repairedAfter(hosts, loseDisk)
    }),
)

composeTest(
  'a member in a container votes again after its disk was lost, and on a new machine',
  { tags: 'shard-2' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const put = await attach(hosts, '--yes')
        expect(put.code, put.stderr).toBe(0)
        await writeRunbook(hosts)
        await migrated(hosts)
        // The container's root can make a link to the host's files.
        await did(
          hosts,
          'node-3',
          'mkdir /srv/own && touch /srv/own/file && systemctl stop ev-node && cd /var/lib/ev-node && ln -s /srv/own data/own && rm config/genesis.json',
        )
        const refused = await hosts.evha('repair', hosts.runbook, 'node-3', ...confirm(hosts, 'repair'))
        expect(refused.stderr).toContain('may have been made in a container')
        expect((await did(hosts, 'node-3', 'ls /srv/own')).stdout).toBe('file\n')
        await hosts.evha('abort', '--yes')
        await repairedAfter(hosts, loseDisk)
        await repairedAfter(hosts, becomeNew)
      },
      { compose: true },
    ),
)
