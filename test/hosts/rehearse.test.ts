// @module-tag safety
// A whole rehearsal on staging hosts, beside a production chain that must not notice it.

import { expect } from 'vitest'
import type { RehearsalRecord } from '../../src/run/rehearse/rehearsal-record.ts'
import { recipe } from '../documented.ts'
import { heightOf } from './blocks.ts'
import { contentsOf } from './files.ts'
import { addressOf, type Hosts, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { runbooks, type Staged } from './staging.ts'

const rehearsalMs = 900_000
const patience = { evhaMs: 850_000 }

/** Rehearses, and compares hosts and record with docs/migrate.md. */
async function rehearsedOn(
  hosts: Hosts,
  nodes: readonly Staged[],
  line: string,
): Promise<{ readonly production: string; readonly digest: string }> {
  const { production, staging } = runbooks(hosts, nodes)
  const before = contentsOf(hosts)
  const startedAt = await hosts.on('node-1', 'systemctl show ev-node.service --property=InvocationID')
  const ended = await hosts.evha(
    ...recipe(line, { STAGING: staging, RUNBOOK: production, '40GiB': '20MiB' }),
    '--json',
  )
  const record = JSON.parse(ended.stdout) as RehearsalRecord
  expect(record.failure, ended.stderr).toBeNull()
  expect(ended.code).toBe(0)
  expect(record).toMatchObject({ ok: true, on: 'staging', chain: 'rehearsal-chain', signedTwice: [] })
  expect(record.seededBytes).toBeGreaterThan(line.includes('--data') ? 20 * 1024 * 1024 : 0)
  for (const measured of [record.gap, record.overrun, record.failover, record.allVoting, record.rollback])
    expect(measured?.p50Ms).toBeGreaterThan(0)
  expect(contentsOf(hosts)).toEqual(before)
  const runs = await Promise.all(
    nodes.map(({ host, own }) => hosts.on(host, `systemctl is-active stage${own.replace('/', '-')}.service`)),
  )
  expect(runs.map(({ stdout }) => stdout.trim())).toEqual(nodes.map(() => 'inactive'))
  // Production was not affected.
  expect((await hosts.on('node-1', 'systemctl show ev-node.service --property=InvocationID')).stdout).toBe(
    startedAt.stdout,
  )
  const height = (await heightOf(hosts, 'node-1')) ?? 0
  expect(height).toBeGreaterThan(10)
  return { production, digest: record.digest }
}

hostsTest(
  'three staging hosts: the overrun returns, the migration, the failover and the rollback pass, and nothing is left',
  { tags: 'shard-3', timeout: rehearsalMs },
  () =>
    withHosts(
      5,
      async (hosts) => {
        const { production, digest } = await rehearsedOn(
          hosts,
          ['node-2', 'node-3', 'node-5'].map((host) => ({ host, address: addressOf(host), own: '' })),
          'evha rehearse STAGING --production RUNBOOK --data 40GiB',
        )
        // The rehearsal had three nodes, so a migration to five needs another one.
        const refused = await hosts.evha('migrate', production, '--rehearsal', digest, '--json')
        expect(refused.code, refused.stderr).toBe(3)
        expect(refused.stderr).toContain('the number of nodes')
      },
      patience,
    ),
)

hostsTest(
  'one staging host plays all five nodes, and production accepts that rehearsal',
  { tags: 'shard-7', timeout: rehearsalMs },
  () =>
    withHosts(
      5,
      async (hosts) => {
        const { production, digest } = await rehearsedOn(
          hosts,
          [1, 2, 3, 4, 5].map((k) => ({ host: 'node-3', address: `127.0.0.${40 + k}`, own: `/${k}` })),
          'evha rehearse STAGING --production RUNBOOK',
        )
        const waiting = await hosts.evha(
          ...recipe('evha migrate RUNBOOK --rehearsal DIGEST', { RUNBOOK: production, DIGEST: digest }),
          '--json',
        )
        expect(waiting.code, waiting.stderr).toBe(4)
        const aborted = await hosts.evha('abort', '--json')
        expect(aborted.code, aborted.stderr).toBe(5)
      },
      patience,
    ),
)
