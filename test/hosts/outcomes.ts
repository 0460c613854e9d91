// Faults that evha has no rule for. `check` must see the harm, and its first command must end it.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { types } from '../fixes.ts'
import { chainOf, followerOf, headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { GuardJournals } from '../site/guard-actions.ts'
import type { Stage } from '../site/journey.ts'
import { blocker, check, expectExit, toTheEnd } from '../site/operator.ts'
import { onAll, runOnHost, until } from '../site/site.ts'
import { addressOf, type Hosts, hostsOf } from './hosts.ts'
import { txUrl, usersThrough, withRoute } from './users.ts'

const isServed = async (hosts: Hosts) =>
  (await hosts.on('da', `curl -sf -m 3 --noproxy '*' -d at=${Date.now()} ${txUrl}`)).code === 0

/** The time of the last ten blocks. */
async function tenBlocksMs(hosts: Hosts, host: string): Promise<number> {
  const from = (await headOf(hosts, [host])) - 10
  const { timesMs } = await until('the blocks', () => chainOf(hosts, host, from))
  return (timesMs[10] ?? Number.NaN) - (timesMs[0] ?? Number.NaN)
}

const anyPace = '/usr/lib/systemd/system/evha-guard-.service.d'

const slowHandOvers = async (hosts: Hosts) =>
  (await new GuardJournals(hosts).actions()).filter(({ said }) => said.includes('of the usual blocks'))

export function outcomeStages(stage: Stage<Hosts>): void {
  stage('the proxy cannot reach the leader: the first command moves the lead', async (hosts) => {
    await withRoute(hosts)
    await expectExit(hosts, 0, 'migrate RUNBOOK', ...toTheEnd)
    const cut = `OUTPUT -d ${addressOf(await leaderOf(hosts))} -p tcp -m multiport --dports 9090,8331 -j DROP`
    await runOnHost(hosts, 'da', `iptables -I ${cut}`)
    await until('a request that waits', async () => !(await isServed(hosts)) || undefined)
    const { cause } = await check(hosts)
    expect(cause?.id).toBe('users-unserved')
    await types(hosts, cause?.cure ?? '')
    expect(await isServed(hosts)).toBe(true)
    await runOnHost(hosts, 'da', `iptables -D ${cut}`)
    expect((await check(hosts)).blockers).toEqual([])
  })

  stage("the running leader's store is deleted: the printed repair mends it", async (hosts) => {
    const leader = await leaderOf(hosts)
    await runOnHost(hosts, leader, 'rm -r /var/lib/ev-node/data')
    const { host, cure } = await blocker(hosts, /could not start again without its store/)
    expect(host).toBe(leader)
    await types(hosts, cure)
    await makesBlocks(hosts)
  })

  stage("a follower's Raft log is zeroed after its second page: repair finds the way", async (hosts) => {
    const follower = await followerOf(hosts)
    const zeroes = 'fallocate --punch-hole --offset 8192 --length 1G /var/lib/ev-node/raft/raft-log.db'
    await runOnHost(hosts, follower, `systemctl stop ev-node; ${zeroes}; systemctl start ev-node || :`)
    await types(hosts, (await blocker(hosts, /down or does not vote|exits at every start/)).cure)
    await makesBlocks(hosts)
  })

  // From here on a guard may hand over at any time. That restarts a leader, which then gets a deleted store anew.
  stage(
    "the leader's disk takes four writes a second: its guard hands over within two minutes",
    async (hosts) => {
      await onAll(hosts, `rm -rf ${anyPace}; systemctl daemon-reload; systemctl restart evha-guard-ev-node`)
      await sleep(40_000)
      const [slow, sinceMs] = [await leaderOf(hosts), Date.now()]
      await hosts.throttle(slow, 'disk', 4)
      const count = await usersThrough(hosts, 2, () =>
        until('another leader', async () => (await leaderOf(hosts)) !== slow || undefined, 240_000),
      )
      const [first] = await slowHandOvers(hosts)
      process.stdout.write(
        `hand-over after ${(first?.atMs ?? 0) - sinceMs} ms; users: ${JSON.stringify(count)}\n`,
      )
      expect([first?.host, count.lost]).toEqual([slow, 0])
      expect((first?.atMs ?? 0) - sinceMs).toBeLessThan(120_000)
      await hosts.throttle(slow, 'disk', 0)
      await makesBlocks(hosts)
    },
  )

  stage('every disk is that slow: the lead does not circle', async (hosts) => {
    await sleep(30_000)
    const before = (await slowHandOvers(hosts)).length
    await Promise.all(hosts.names.map((host) => hosts.throttle(host, 'disk', 4)))
    await sleep(200_000)
    await Promise.all(hosts.names.map((host) => hosts.throttle(host, 'disk', 0)))
    expect((await slowHandOvers(hosts)).length - before).toBeLessThan(2)
    await makesBlocks(hosts)
  })
}

/** The guards do not judge the pace here, so the operator must. */
export function slowLinkStages(stage: Stage<Hosts>): void {
  stage('the migration', (hosts) => expectExit(hosts, 0, 'migrate RUNBOOK', ...toTheEnd))

  stage("the leader's link is slow: check blocks, and its command brings the pace back", async (given) => {
    const hosts = hostsOf(given.names.length, given.stateDir, { env: { EVHA_ANY_PACE: '' }, evhaMs: 600_000 })
    await sleep(60_000)
    const leader = await leaderOf(hosts)
    const other = hosts.names.find((host) => host !== leader) ?? ''
    await hosts.far(300, 0, [leader])
    await sleep(60_000)
    const { id, host, cure } = await blocker(hosts, /blocks a minute/)
    expect([id, host]).toEqual(['blocks-slow', leader])
    const slowMs = await tenBlocksMs(hosts, other)
    await types(hosts, cure.split(';')[0] ?? '')
    await sleep(15_000)
    expect(await tenBlocksMs(hosts, await leaderOf(hosts))).toBeLessThan((2 / 3) * slowMs)
    await hosts.near([leader])
    expect((await check(hosts)).blockers).toEqual([])
  })
}
