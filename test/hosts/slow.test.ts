// @module-tag safety
// Hosts that are slow and not lost. With the real node it also rehearses. For a busy machine, start the load beside it
// and set EVHA_LOGIN_SECONDS=0.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { defaults } from '../../src/runbook/defaults.ts'
import { confirm, did, type Hosts, realNode, signedTwice, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { runbooks } from './staging.ts'

const loginSeconds = Number(process.env['EVHA_LOGIN_SECONDS'] ?? 12)
const stallSeconds = 30

/** Half of a login passes while sshd asks twice for the keys, and half before each session's command. */
const slowLogins = `printf '#!/bin/sh\\nsleep ${loginSeconds / 4}\\ncat /root/.ssh/authorized_keys\\n' > /etc/ssh/keys
chmod 755 /etc/ssh/keys
printf 'AuthorizedKeysFile none\\nAuthorizedKeysCommand /etc/ssh/keys\\nAuthorizedKeysCommandUser root\\n' > /etc/ssh/sshd_config.d/00-slow.conf
echo 'sleep ${loginSeconds / 2}' > /etc/ssh/sshrc
systemctl reload ssh`

async function typed(hosts: Hosts, code: number, ...words: string[]) {
  const startedMs = performance.now()
  const ended = await hosts.evha(...words, '--json')
  process.stdout.write(
    `${words[0]}: exit ${ended.code} after ${Math.round(performance.now() - startedMs)} ms\n`,
  )
  expect(ended.code, ended.stdout + ended.stderr).toBe(code)
  return ended
}

hostsTest(
  'slow hosts are checked and migrated, and a stall after the commit is in the report',
  { tags: 'shard-8', timeout: realNode ? 3_600_000 : 900_000 },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const onAll = (command: string) => Promise.all(hosts.names.map((name) => did(hosts, name, command)))
        if (loginSeconds > 0) await onAll(slowLogins)
        const startedMs = performance.now()
        await did(hosts, 'node-3', 'true')
        expect(performance.now() - startedMs).toBeGreaterThan(loginSeconds * 1_000)

        await typed(hosts, 0, 'check', hosts.runbook)
        if (realNode) {
          const nodes = [1, 2, 3].map((k) => ({ host: 'node-3', address: `127.0.0.${40 + k}`, own: `/${k}` }))
          const { production, staging } = runbooks(hosts, nodes, defaults.window.budgetSeconds)
          await typed(hosts, 0, 'rehearse', staging, '--production', production)
        }
        await typed(hosts, 4, 'migrate', hosts.runbook, ...confirm(hosts, 'cutover', 'commit'))

        await onAll(`systemctl stop ev-node.service; sleep ${stallSeconds}; systemctl start ev-node.service`)
        await sleep(15_000)
        const finished = await typed(hosts, 0, 'resume', ...confirm(hosts, 'finish'))
        const { outcome, gapMs, stalls = [], restarts = [] } = JSON.parse(finished.stdout) as Report
        process.stdout.write(`${JSON.stringify({ gapMs, stalls, restarts })}\n`)
        expect(outcome).toBe('migrated')
        expect(Math.max(...stalls.map(({ durationMs }) => durationMs))).toBeGreaterThan(stallSeconds * 1_000)
        expect(restarts.map(({ node }) => node).sort()).toEqual(hosts.names)
        expect((await hosts.evha('report')).stdout).toMatch(/stalls .*no block for/)
        await typed(hosts, 0, 'check', hosts.runbook)
        expect(signedTwice(hosts)).toEqual([])
      },
      { evhaMs: realNode ? 1_800_000 : 400_000, onMs: 180_000 },
    ),
)
