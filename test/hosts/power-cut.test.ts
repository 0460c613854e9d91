// @module-tag safety
// The guard's safety law: no height is signed twice, so this file never gets a second run.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { heightOf, makesBlocks, oneChain } from './blocks.ts'
import { did, type Hosts, migrate, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { committedBlocks, heightsWithTwoHashes } from './raft-logs.ts'
import { leaderOf } from './watching.ts'

const guard = 'evha-guard-ev-node.service'
const onAll = (hosts: Hosts, command: string) =>
  Promise.all(hosts.names.map(async (host) => (await did(hosts, host, command)).stdout))
const highest = async (hosts: Hosts) =>
  Math.max(...(await committedBlocks(hosts)).map(({ height }) => height))
const signedTwice = async (hosts: Hosts) => heightsWithTwoHashes(await committedBlocks(hosts))
const journals = async (hosts: Hosts) => (await onAll(hosts, 'journalctl -b -u ev-node -o cat')).join('')

/** Every store loses five blocks or more, with their transactions. Returns the last block that Raft had committed. */
async function cutPower(hosts: Hosts): Promise<number> {
  const leader = await leaderOf(hosts)
  await onAll(hosts, 'sync -f /')
  const from = await highest(hosts)
  await did(
    hosts,
    leader,
    `for k in 1 2 3 4; do curl -s -d "cut-${from}=$k" 127.0.0.1:9090/tx; sleep 1; done`,
  )
  await until('five blocks', async () => ((await highest(hosts)) >= from + 5 ? true : undefined))
  await hosts.fault('kill', ...hosts.names)
  const committed = await highest(hosts)
  await hosts.fault('boot', ...hosts.names)
  return committed
}

const allAbove = (hosts: Hosts, height: number) =>
  until(`every member above block ${height}`, async () => {
    const heights = await Promise.all(hosts.names.map((host) => heightOf(hosts, host)))
    return heights.every((one) => (one ?? 0) > height) ? true : sleep(1_000, undefined)
  })

hostsTest(
  'a cluster comes back from a power cut of all members and from a hang; without its guards it signs heights twice',
  // As long as the tests of the shards: it waits for two boots, a hang and a catch-up.
  { timeout: 600_000 },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const { code, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(code, stderr).toBe(0)

        // A leader cannot sign while its guard does nothing.
        const first = await leaderOf(hosts)
        await onAll(hosts, `systemctl kill -s STOP ${guard}`)
        await did(hosts, first, 'systemctl stop ev-node')
        const second = await leaderOf(hosts)
        const last = await highest(hosts)
        await sleep(4_000)
        expect(await highest(hosts)).toBe(last)
        await did(hosts, first, 'systemctl start ev-node')
        await did(hosts, second, `systemctl kill -s CONT ${guard}`)
        await onAll(hosts, `systemctl kill -s CONT ${guard} || :`)
        await allAbove(hosts, last + 1)

        const leader = await leaderOf(hosts)
        const frozen = hosts.names.find((host) => host !== leader) ?? ''
        await did(hosts, frozen, 'systemctl kill --kill-who=main -s STOP ev-node')
        await makesBlocks(hosts, frozen)
        expect(await journals(hosts)).toMatch(/evha: This member has not answered for \d+ s/)

        // A guard that lags, as on a slow disk, leaves the last blocks in the Raft logs alone.
        await onAll(hosts, `systemctl kill -s STOP ${guard}`)
        await allAbove(hosts, (await cutPower(hosts)) + 2)
        expect(await journals(hosts)).toContain('It takes the blocks between from that log')
        expect(await signedTwice(hosts)).toEqual([])
        await oneChain(hosts, hosts.names)

        // Two members become as 0.2.0 left them, and somebody stops the guard of the third.
        const check = async () =>
          (JSON.parse((await hosts.evha('check', hosts.runbook, '--json')).stdout) as CheckReport).findings
        const takeOut = `rm /etc/systemd/system/ev-node.service.d/94-evha-guard.conf; systemctl daemon-reload; systemctl stop ${guard}`
        for (const host of ['node-1', 'node-2']) {
          await did(hosts, host, takeOut)
          expect((await did(hosts, host, 'iptables-save')).stdout).not.toContain('evha')
        }
        await did(hosts, 'node-3', `systemctl stop ${guard}`)
        const unguarded = (await check()).filter(({ id }) => id.startsWith('guard-'))
        expect(unguarded.map(({ id, host }) => `${host} ${id}`).sort()).toEqual([
          'node-1 guard-missing',
          'node-2 guard-missing',
          'node-3 guard-stopped',
        ])
        await hosts.evha('check', hosts.runbook, '--fix', '--yes')
        expect(await onAll(hosts, `systemctl is-active ${guard}`)).toEqual(hosts.names.map(() => 'active\n'))
        await makesBlocks(hosts, 'node-1')

        await onAll(hosts, takeOut)
        await cutPower(hosts)
        await until('a height that is signed twice', async () => (await signedTwice(hosts))[0])
      },
      { intake: '127.0.0.1:9090' },
    ),
)
