// Tests that take too long for the tier: faults that appear after check, while a gate waits, and a sequencer without a
// unit.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf } from './blocks.ts'
import { changesOf, filesOf } from './files.ts'
import { confirm, did, type Hosts, homeOf, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { adoptByUnit } from './without-unit.ts'
import { home, listener } from './worlds.ts'

hostsTest(
  'a disk that fills up while the gate waits is reported with its cure; after an abort all hosts are as they were',
  { tags: 'shard-5' },
  () =>
    withHosts(3, async (hosts) => {
      await did(hosts, 'node-3', `mkdir ${home} && mount -t tmpfs -o size=200m small ${home}`)
      const files = filesOf(hosts)
      const waiting = await migrate(hosts)
      expect(waiting.code, waiting.stderr).toBe(4)
      await did(hosts, 'node-3', `dd if=/dev/zero of=${home}/fill bs=1M 2>/dev/null || true`)
      expect(await stoppedAtTheGate(hosts)).toMatch(
        /node-3: only \d+ bytes are free at \S+\nmake room: .*df -h/,
      )
      await did(hosts, 'node-3', `rm ${home}/fill`)
      const aborted = await hosts.evha('abort', '--json')
      expect(aborted.code, aborted.stderr).toBe(5)
      // Promised in docs/dev/files-on-hosts.md; node-3's home is on a tmpfs here, so its disk has no file of
      // it.
      const stays = ['', '/config', '/config/genesis.json', '/config/node_key.json']
      expect(changesOf(files, filesOf(hosts))).toEqual(
        Object.fromEntries(stays.map((path) => [`node-2 ${homeOf('node-2')}${path}`, 'new'])),
      )
      expect((await hosts.on('node-3', `ls ${home}`)).stdout).toBe('config\n')
      expect(signedTwice(hosts)).toEqual([])
    }),
)

hostsTest(
  'a port that is taken while the gate waits is reported before the chain stops; with the port free, it migrates',
  { tags: 'shard-2' },
  () =>
    withHosts(3, async (hosts) => {
      const waiting = await migrate(hosts)
      expect(waiting.code, waiting.stderr).toBe(4)
      await did(hosts, 'node-2', `systemd-run --quiet --unit=listener ${listener} && sleep 1`)
      expect(await stoppedAtTheGate(hosts)).toMatch(
        /node-2: another process already listens on \S+:5001\nss -ltnp/,
      )
      await did(hosts, 'node-2', 'systemctl stop listener')
      await migrates(hosts)
    }),
)

hostsTest('a sequencer without a unit migrates with the unit that evha wrote', { tags: 'shard-1' }, () =>
  withHosts(3, async (hosts) => {
    await adoptByUnit(hosts)
    const gone = await migrate(hosts, 'cutover', 'commit', 'finish')
    expect(gone.report, gone.stderr).toMatchObject({
      outcome: 'migrated',
      nodesVoting: 3,
      hashContinuity: true,
    })
    expect(signedTwice(hosts)).toEqual([])
  }),
)

async function migrates(hosts: Hosts): Promise<void> {
  const again = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit'))
  expect(JSON.parse(again.stdout), again.stderr).toMatchObject({
    outcome: 'migrated',
    nodesVoting: 3,
    hashContinuity: true,
  })
  expect(signedTwice(hosts)).toEqual([])
}

/** The run continues and fails before the chain stops, so node-1 still produces. Returns the messages. */
async function stoppedAtTheGate(hosts: Hosts): Promise<string> {
  const ended = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit'))
  expect(ended.code, ended.stderr).toBe(1)
  const { failure } = JSON.parse(ended.stdout) as Report
  const from = await until('node-1 to serve', () => heightOf(hosts, 'node-1'))
  await until('new blocks', async () => ((await heightOf(hosts, 'node-1')) ?? 0) > from + 1 || undefined)
  return `${failure?.message}\n${failure?.hint}`
}
