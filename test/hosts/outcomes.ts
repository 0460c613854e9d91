// Faults that evha has no rule for. `check` must see the harm, and its first command must end it.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { types } from '../fixes.ts'
import { chainOf, headOf, leaderOf } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { blocker, check, ends, toTheEnd } from '../site/operator.ts'
import { did, until } from '../site/site.ts'
import { addressOf, type Hosts, hostsOf } from './hosts.ts'
import { txUrl, withRoute } from './users.ts'

const isServed = async (hosts: Hosts) =>
  (await hosts.on('da', `curl -sf -m 3 --noproxy '*' -d at=${Date.now()} ${txUrl}`)).code === 0

/** The time of the last ten blocks. */
async function tenBlocksMs(hosts: Hosts, host: string): Promise<number> {
  const from = (await headOf(hosts, [host])) - 10
  const { timesMs } = await until('the blocks', () => chainOf(hosts, host, from))
  return (timesMs[10] ?? Number.NaN) - (timesMs[0] ?? Number.NaN)
}

export function outcomeStages(stage: Stage<Hosts>): void {
  stage('the proxy cannot reach the leader: the first command moves the lead', async (hosts) => {
    await withRoute(hosts)
    await ends(hosts, 0, 'migrate RUNBOOK', ...toTheEnd)
    const cut = `OUTPUT -d ${addressOf(await leaderOf(hosts))} -p tcp -m multiport --dports 9090,8331 -j DROP`
    await did(hosts, 'da', `iptables -I ${cut}`)
    await until('a request that waits', async () => !(await isServed(hosts)) || undefined)
    const { cause } = await check(hosts)
    expect(cause?.id).toBe('users-unserved')
    await types(hosts, cause?.cure ?? '')
    expect(await isServed(hosts)).toBe(true)
    await did(hosts, 'da', `iptables -D ${cut}`)
    expect((await check(hosts)).blockers).toEqual([])
  })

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
