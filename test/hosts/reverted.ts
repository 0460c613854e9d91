// What a clean-up of systemd's files does to members, and what `check --fix` makes of it.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { chainOf, headOf, includesHead, leaderOf, makesBlocks } from '../site/blocks.ts'
import { GuardJournals } from '../site/guard-actions.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, toTheEnd } from '../site/operator.ts'
import { onAll, runOnHost, until } from '../site/site.ts'
import { spareDir, unit } from './found-chain.ts'
import { addressOf, type Hosts } from './hosts.ts'

const guard = 'evha-guard-ev-node'
const mayLead = `until grep -qs ' - ' /run/evha/guard/status; do sleep 0.5; done`
/** Ten times the pause of a hand-over. */
const pauseMaxMs = 40_000

/** Fails unless guard and fence run before the next start of each member. */
export const expectGuardAndFence = (hosts: Hosts) =>
  onAll(
    hosts,
    "systemctl show -p ExecStartPre ev-node | grep -c -e 'fence.sh' -e 'guard.sh before' | grep -x 2",
  )

async function fixCures(hosts: Hosts): Promise<void> {
  await expectExit(hosts, 0, 'check RUNBOOK --fix --yes')
  expect((await check(hosts)).findings.filter(({ fix }) => fix !== undefined)).toEqual([])
  await expectGuardAndFence(hosts)
  await onAll(hosts, `systemctl is-active ${guard} && iptables-legacy -t raw -S OUTPUT | grep evha`)
  await onAll(
    hosts,
    `for name in 91-evha-member 94-evha-guard; do cmp ${unit}.d/$name.conf ${spareDir}/$name.conf || exit; done`,
  )
  await makesBlocks(hosts)
}

async function revertsEach(hosts: Hosts): Promise<void> {
  await onAll(hosts, mayLead)
  const from = await headOf(hosts)
  const first = await leaderOf(hosts)
  for (const host of [first, ...hosts.names.filter((one) => one !== first)]) {
    await runOnHost(
      hosts,
      host,
      `systemctl revert ev-node && test ! -e ${unit}.d && systemctl restart ev-node`,
    )
    await makesBlocks(hosts)
    await onAll(hosts, mayLead)
  }
  await expectGuardAndFence(hosts)
  const { timesMs } = await until('the blocks', () => chainOf(hosts, first, from))
  const pauseMs = Math.max(...timesMs.slice(1).map((ms, k) => ms - (timesMs[k] ?? ms)))
  const kinds = (await new GuardJournals(hosts).actions()).map(({ kind }) => kind)
  process.stdout.write(
    `the longest pause of ${timesMs.length} blocks: ${pauseMs} ms; guards: ${kinds.join(', ')}\n`,
  )
  expect(pauseMs).toBeLessThan(pauseMaxMs)
  expect(new Set(kinds)).toEqual(new Set(['hand-over']))
  await fixCures(hosts)
  await includesHead(hosts)
}

/** Prints the milliseconds until the guard has undone each change. */
const changesRules = `chain=$(iptables-legacy -t raw -S OUTPUT | grep -o 'evha-.*')
state() { iptables-legacy -t raw -S OUTPUT 1; iptables-legacy -S INPUT 1; iptables-legacy -t raw -S $chain; }
good=$(state)
for change in "-t raw -F $chain" "-t raw -D $chain 1" "-t raw -I $chain -j ACCEPT" "-t raw -F OUTPUT" "-I INPUT -j ACCEPT"; do
  iptables-legacy -w $change; began=$(date +%s%3N)
  while [ "$(state)" != "$good" ]; do sleep 0.05; done
  echo $(($(date +%s%3N) - began))
done
iptables-legacy -w -D INPUT -j ACCEPT`

export function revertedStages(stage: Stage<Hosts>): void {
  stage('a new cluster has a good day, on which only root and the nodes speak Raft', async (hosts) => {
    await expectExit(hosts, 0, 'migrate RUNBOOK', ...toTheEnd)
    const asks = (user: string) =>
      `runuser -u ${user} -- timeout 5 bash -c 'exec 3<> /dev/tcp/${addressOf('node-2')}/5001 && printf "\\0\\x80" >&3 && head -c 1 <&3' | wc -c`
    const { stdout } = await runOnHost(hosts, 'node-1', `${asks('root')}; ${asks('nobody')}`)
    expect(stdout.trim().split('\n')).toEqual(['1', '0'])
    await sleep(30_000)
    expect((await check(hosts)).blockers).toEqual([])
    expect(await new GuardJournals(hosts).actions()).toEqual([])
  })

  stage('systemctl revert with a restart, on each host in turn, costs only hand-overs', revertsEach)

  stage("a follower's guard undoes each change to its rules", async (hosts) => {
    const follower = (await leaderOf(hosts)) === 'node-1' ? 'node-3' : 'node-1'
    await onAll(hosts, mayLead)
    const { stdout } = await runOnHost(hosts, follower, changesRules)
    process.stdout.write(`undone after ${stdout.trim().split('\n').join(', ')} ms\n`)
  })

  stage(
    'the rules of a deleted guard go with its node, and check --fix restores a member from nothing',
    async (hosts) => {
      const deletes = `rm -r ${unit}.d /etc/systemd/system.attached && systemctl daemon-reload && systemctl restart ev-node`
      await onAll(hosts, `until [ -e /run/evha/guard/good${spareDir}/evha-guard.sh ]; do sleep 1; done`)
      await runOnHost(
        hosts,
        'node-1',
        `${deletes} && while iptables-legacy-save | grep -q 'evha-[0-9]*-own'; do sleep 0.2; done`,
      )
      await makesBlocks(hosts)
      await runOnHost(
        hosts,
        'node-1',
        `rm -r /etc/systemd/system/${guard}.service /var/lib/evha/guard /run/evha/guard; systemctl daemon-reload`,
      )
      // A guard that is stopped cannot take its rules away.
      await runOnHost(hosts, 'node-3', `systemctl stop ${guard} && ${deletes}`)
      await fixCures(hosts)
      await includesHead(hosts)
    },
  )
}
