// @module-tag safety
// Faults that appear after check, while the cutover gate waits.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf } from './blocks.ts'
import { confirm, did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { adoptByUnit } from './without-unit.ts'
import { home, listener } from './worlds.ts'

hostsTest(
  'a sequencer without a unit: a full disk and a taken port at the gate are reported with their cures, then it migrates',
  { tags: 'shard-5' },
  () =>
    withHosts(3, async (hosts) => {
      await adoptByUnit(hosts)
      await did(hosts, 'node-3', `mkdir ${home} && mount -t tmpfs -o size=200m small ${home}`)
      const waiting = await migrate(hosts)
      expect(waiting.code, waiting.stderr).toBe(4)
      await did(hosts, 'node-3', `dd if=/dev/zero of=${home}/fill bs=1M 2>/dev/null || true`)
      expect(await stoppedAtTheGate(hosts)).toMatch(
        /node-3: only \d+ bytes are free at \S+\nmake room: .*df -h/,
      )
      await did(hosts, 'node-3', `rm ${home}/fill`)

      await did(hosts, 'node-2', `systemd-run --quiet --unit=listener ${listener} && sleep 1`)
      expect(await stoppedAtTheGate(hosts)).toMatch(
        /node-2: another process already listens on \S+:5001\nss -ltnp/,
      )
      await did(hosts, 'node-2', 'systemctl stop listener')

      const gone = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
      expect(JSON.parse(gone.stdout), gone.stderr).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 3,
        hashContinuity: true,
      })
      expect(signedTwice(hosts)).toEqual([])
    }),
)

/** The run continues and fails before the chain stops, so node-1 still produces. Returns the messages. */
async function stoppedAtTheGate(hosts: Hosts): Promise<string> {
  const ended = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit'))
  expect(ended.code, ended.stderr).toBe(1)
  const { failure } = JSON.parse(ended.stdout) as Report
  const from = await until('node-1 to serve', () => heightOf(hosts, 'node-1'))
  await until('new blocks', async () => ((await heightOf(hosts, 'node-1')) ?? 0) > from + 1 || undefined)
  return `${failure?.message}\n${failure?.hint}`
}
