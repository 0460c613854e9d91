// @module-tag safety
// Hosts on three continents: 40 ms on each cable make 160 ms from one to another and back, too much for Raft's usual timeouts.

import { existsSync } from 'node:fs'
import { expect } from 'vitest'
import { readConfig } from '../../src/evnode/config/config.ts'
import type { Report } from '../../src/run/api.ts'
import { writes } from '../fixes.ts'
import { makesBlocks, oneChain } from './blocks.ts'
import { editsUnit } from './fixes/acts.ts'
import { confirm, did, migrate, signedTwice, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { withRoute } from './users.ts'

const cableMs = 40
const loopback = existsSync('/proc/net/if_inet6') ? '[::1]' : '127.0.0.1'

hostsTest('a cluster over three continents is made, restarted and checked', { tags: 'shard-3' }, () =>
  withHosts(
    3,
    async (hosts) => {
      await hosts.far(cableMs)
      for (const host of hosts.names) await did(hosts, host, 'rm -f /bin/ping /usr/bin/ping')
      const setBlockTime = async (time: string) => {
        await editsUnit('node-1', `s/block_time [0-9ms]*/block_time ${time}/`)(hosts, '')
        await did(hosts, 'node-1', 'systemctl restart ev-node')
        await makesBlocks(hosts, 'node-1')
      }
      await setBlockTime('200ms')
      const slower = await hosts.evha('migrate', hosts.runbook)
      expect([slower.code, slower.stderr]).toEqual([3, expect.stringContaining('raft.waiveSlowerBlocks')])
      await setBlockTime('1s')
      // A busy machine adds to the round trips.
      await writes({ 'raft.waiveSlowerBlocks': 'ops' })(hosts, '')
      const { code, report, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(code, stderr).toBe(0)
      expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: 3, forks: [] })
      const config = await did(hosts, 'node-2', 'cat /var/lib/ev-node/config/evnode.yaml')
      // A leader hears from its quorum only after a round trip, so the lease is above the shortest one.
      expect(readConfig(config.stdout).raft.leaseMs).toBeGreaterThanOrEqual(2.5 * 4 * cableMs)

      const again = await hosts.evha('restart', hosts.runbook, '--json', ...confirm(hosts, 'restart'))
      expect(again.code, again.stderr).toBe(0)
      expect(JSON.parse(again.stdout) as Report).toMatchObject({ outcome: 'restarted', ok: true })
      await oneChain(hosts, hosts.names)
      const checked = await hosts.evha('check', hosts.runbook, '--json')
      expect(checked.code, checked.stdout).toBe(0)
      expect(checked.stdout).not.toContain('too short')

      // A proxy 240 ms from the nodes takes requests over IPv6, for an application on [::1].
      await withRoute(hosts)
      await hosts.near()
      await hosts.far(120)
      const sent = await did(
        hosts,
        'da',
        `sleep 2; curl -gs -m 40 -o /dev/null -w '%{http_code}' -d a=b http://${loopback}:9090/tx`,
      )
      expect(sent.stdout).toBe('202')
      expect(signedTwice(hosts)).toEqual([])
    },
    { evhaMs: 300_000, intake: `${loopback}:9090` },
  ),
)
