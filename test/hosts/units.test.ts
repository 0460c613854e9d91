// @module-tag safety
// Things of the host that the sequencer's unit needs. check or the trial start must find them missing while the chain
// runs, and never the window.
import { expect } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { heightOf } from './blocks.ts'
import { unit } from './found-chain.ts'
import { confirm, did, type Hosts, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

/** Ordinary lines that name things of the sequencer's host. */
const own = `[Unit]
Requires=celestia-light.service
After=celestia-light.service
[Service]
WorkingDirectory=/opt/seq
Group=sequencer
SupplementaryGroups=adm
ExecStartPre=/opt/seq/wait-for-da.sh
ExecStartPost=/bin/sh -c 'test -n "$MAINPID"'
RuntimeDirectory=%p
ProtectSystem=strict
ReadWritePaths=/var/lib/ev-node /var/log/ev-node
`

const group = 'groupadd --system sequencer'
/** It needs the host's own network, because the trial's network has no such link. */
const script = `mkdir -p /opt/seq && printf '#!/bin/sh\\ngrep -q host0 /proc/net/dev\\n' > /opt/seq/wait-for-da.sh && chmod 755 /opt/seq/wait-for-da.sh`
const light = `printf '[Service]\\nExecStart=/bin/sleep infinity\\n' > /etc/systemd/system/celestia-light.service && systemctl daemon-reload`

hostsTest(
  'a unit that names things of its host is refused by check, then by the trial start, then migrates',
  { tags: 'shard-7' },
  () =>
    withHosts(3, async (hosts) => {
      await did(hosts, 'node-1', [group, script, light].join('\n'))
      await did(
        hosts,
        'node-1',
        `cat > ${unit}.d/own.conf && systemctl daemon-reload && systemctl restart ev-node`,
        own,
      )
      await until('blocks again', async () => ((await heightOf(hosts, 'node-1')) ?? 0) > 3 || undefined)

      const found = await missing(hosts)
      for (const host of ['node-2', 'node-3'])
        expect(found.filter((one) => one.startsWith(host)).sort()).toEqual([
          `${host}: the directory /opt/seq is missing`,
          `${host}: the group sequencer is missing`,
          `${host}: the program /opt/seq/wait-for-da.sh is missing`,
          `${host}: the unit celestia-light.service is missing`,
        ])

      // Everything exists now, but the needed unit fails on one host, and a command before the node on the other.
      await did(
        hosts,
        'node-2',
        [group, script, light.replace('/bin/sleep infinity', '/bin/false\\nType=oneshot')].join('\n'),
      )
      await did(hosts, 'node-3', [group, script.replace('host0', 'eth7'), light].join('\n'))
      expect(await missing(hosts)).toEqual([])
      expect(await refused(hosts, 'migrate', hosts.runbook)).toMatch(
        /^node-2: ev-node\.service cannot be started there: a required unit did not start: celestia-light\.service$/,
      )
      await did(hosts, 'node-2', light)
      expect(await refused(hosts, 'resume')).toMatch(
        /^node-3: ev-node\.service cannot be started there: ExecStartPre=\/opt\/seq\/wait-for-da\.sh ended with status 1$/,
      )
      await did(hosts, 'node-3', script)

      const gone = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
      expect(gone.code, gone.stderr).toBe(0)
      expect(JSON.parse(gone.stdout)).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 3,
        hashContinuity: true,
      })
      expect(signedTwice(hosts)).toEqual([])
    }),
)

/** The things that the unit names and a host does not have, by check. */
async function missing(hosts: Hosts): Promise<string[]> {
  const told = await hosts.evha('check', hosts.runbook, '--json')
  const { findings } = JSON.parse(told.stdout) as CheckReport
  const named = findings.filter(
    ({ level, what }) => level === 'blocks' && /, but the unit of node-1 has /.test(what),
  )
  expect(told.code, told.stdout).toBe(named.length === 0 ? 0 : 3)
  return named.map(({ host, what }) => `${host}: ${what.replace(/, but the unit of .*/s, '')}`)
}

/** The run stops before its window, and the chain keeps running. Returns the reason. */
async function refused(hosts: Hosts, ...command: string[]): Promise<string> {
  const from = (await heightOf(hosts, 'node-1')) ?? 0
  const ended = await hosts.evha(...command, '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
  expect(ended.code, ended.stderr).toBe(1)
  const report = JSON.parse(ended.stdout) as Report
  expect(report.gapMs).toBeNull()
  await until('a new block', async () => ((await heightOf(hosts, 'node-1')) ?? 0) > from + 1 || undefined)
  return report.failure?.message ?? ''
}
