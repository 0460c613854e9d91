// @module-tag safety
// A whole rehearsal on staging hosts, beside a production chain that must not notice it.

import { readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import type { RehearsalRecord } from '../../src/run/rehearse/rehearsal-record.ts'
import { recipe } from '../documented.ts'
import { writes } from '../fixes.ts'
import { heightOf } from './blocks.ts'
import { writeRunbook } from './compose-stack.ts'
import { contentsOf } from './files.ts'
import { addressOf, type Hosts, until, withHosts } from './hosts.ts'
import { composeTest, hostsTest } from './hosts-test.ts'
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

const onSpare = (hosts: Hosts, host = 'da') =>
  recipe('evha rehearse my-chain.yaml --on root@192.0.2.20', {
    'my-chain.yaml': hosts.runbook,
    'root@192.0.2.20': `root@${addressOf(host)}`,
  })

/** Files, units, rules, ports, containers and images of a host. */
async function stateOf(hosts: Hosts, host: string) {
  const { stdout } = await hosts.on(
    host,
    `systemctl list-units --all --plain --no-legend '*evha*'; find /run /var/lib /opt /etc/systemd/system -maxdepth 1 -name '*evha-r*'
    iptables-save | grep -i evha; ss -Hltn | awk '{ print $4 }' | sort; docker ps -aq; docker images -q; pgrep -af '[.]down'`,
  )
  return [stdout, contentsOf({ ...hosts, names: [host] })]
}

/** One command rehearses and leaves nothing, and the command that it prints reaches production's first gate. */
async function rehearsesOn(hosts: Hosts, ...more: readonly string[]): Promise<void> {
  await writes({ staging: false, 'window.budgetSeconds': 45 })(hosts, '')
  const state = () => Promise.all(['da', ...more].map((host) => stateOf(hosts, host)))
  const before = await state()
  const ended = await hosts.evha(
    ...onSpare(hosts),
    ...(more.length === 0 ? [] : ['--data', '20MiB']),
    ...more.flatMap((host) => ['--on', `root@${addressOf(host)}`]),
  )
  process.stdout.write(ended.stdout)
  expect(ended.code, ended.stderr).toBe(0)
  expect(await state()).toEqual(before)
  const [, DIGEST = ''] = /--rehearsal (\w+)/.exec(ended.stderr) ?? []
  const next = recipe('evha migrate my-chain.yaml --rehearsal DIGEST', {
    'my-chain.yaml': hosts.runbook,
    DIGEST,
  })
  expect(next).toEqual(recipe('evha migrate RUNBOOK --rehearsal DIGEST', { RUNBOOK: hosts.runbook, DIGEST }))
  expect(ended.stderr).toContain(`evha ${next.join(' ')}`)
  const waiting = await hosts.evha(...next)
  expect(waiting.code, waiting.stderr).toBe(4)
}

hostsTest(
  'one spare host is all that a rehearsal needs; it refuses a host of production, and cleans up after a kill or Ctrl-C',
  { tags: 'shard-7', timeout: rehearsalMs },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await writes({ staging: false })(hosts, '')
        const before = await stateOf(hosts, 'da')
        const refused = await hosts.evha(...onSpare(hosts, 'node-2'))
        expect([refused.code, refused.stderr]).toEqual([
          3,
          expect.stringContaining('is node-2 of hosts-chain'),
        ])
        const endedBy = async (signal: NodeJS.Signals, path: string) => {
          const started = hosts.start(...onSpare(hosts))
          const early = started.ended.then(({ stdout, stderr }) => stdout + stderr)
          expect(await Promise.race([early, until(path, async () => hosts.file('da', path) && '')])).toBe('')
          started.kill(signal)
          return started.ended
        }
        await endedBy('SIGKILL', '/etc/systemd/system/evha-rehearsal-1.service')
        expect((await hosts.evha(...onSpare(hosts))).stderr).toMatch(/another rehearsal.*--clean/s)
        const values = { RUNBOOK: hosts.runbook, 'root@spare': `root@${addressOf('da')}` }
        expect(
          (await hosts.evha(...recipe('evha rehearse RUNBOOK --on root@spare --clean', values))).code,
        ).toBe(0)
        expect(await stateOf(hosts, 'da')).toEqual(before)
        const interrupted = await endedBy('SIGINT', '/etc/systemd/system/evha-rehearsal-2.service')
        expect(await stateOf(hosts, 'da'), interrupted.stderr).toEqual(before)
        await rehearsesOn(hosts)
      },
      patience,
    ),
)

composeTest('a Compose stack is rehearsed with its image', { tags: 'shard-12', timeout: rehearsalMs }, () =>
  withHosts(
    3,
    async (hosts) => {
      await writeRunbook(hosts, '--yes')
      await rehearsesOn(hosts)
    },
    { ...patience, compose: true },
  ),
)

hostsTest(
  'an EVM chain is rehearsed on two hosts, with clients of its own',
  { tags: 'shard-5', timeout: rehearsalMs },
  () =>
    withHosts(
      5,
      async (hosts) => {
        writeFileSync(
          hosts.runbook,
          readFileSync(hosts.runbook, 'utf8').replace(/ {2}- name: node-4.*(?=^source)/ms, ''),
        )
        await rehearsesOn(hosts, 'node-5')
      },
      { ...patience, evm: true },
    ),
)
