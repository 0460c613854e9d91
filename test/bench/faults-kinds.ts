import { setTimeout as sleep } from 'node:timers/promises'
import type { Hosts } from '../hosts/hosts.ts'
import type { Random } from '../sim/random.ts'
import { committedBlocks, type LoggedBlock } from '../site/raft-logs.ts'
import { runOnHost } from '../site/site.ts'

/** The port on which each host offers its node's RPC to the judge. */
export const rpcForwarded = 7431

export const faultWords = {
  all: 'all members lose power',
  late: 'the same, while the guards had stopped syncing',
  power: 'one member loses power',
  blip: "one member's network is away for 1 s",
  loss: '60 ms between members and 1 % loss, for 10 s',
  freeze: "one member's process is frozen for 5 s",
  kill: "one member's process is killed",
} as const

export type FaultKind = keyof typeof faultWords

/** Strikes when `moment` has come, and ends the fault again. Returns the blocks that Raft had committed when the power went. */
export async function strike(
  hosts: Hosts,
  kind: FaultKind,
  host: string,
  random: Random,
  moment: () => Promise<void> = () => sleep(random.between(0, 1_000)),
): Promise<LoggedBlock[]> {
  const signal = (name: string) => `systemctl kill --kill-who=main -s ${name} ev-node`
  if (kind === 'power' || kind === 'all' || kind === 'late')
    return cutPower(hosts, kind, kind === 'power' ? [host] : hosts.names, random, moment)
  await moment()
  if (kind === 'kill') await runOnHost(hosts, host, signal('KILL'))
  else if (kind === 'freeze')
    await runOnHost(hosts, host, `${signal('STOP')}; sleep 5; ${signal('CONT')} || :`)
  else if (kind === 'blip') {
    await hosts.fault('cut', host)
    await sleep(1_000)
    await hosts.fault('join', host)
  } else {
    // A frame passes two cables.
    await hosts.far(15, 0.5)
    await sleep(10_000)
    await hosts.near()
  }
  return []
}

async function cutPower(
  hosts: Hosts,
  kind: FaultKind,
  names: readonly string[],
  random: Random,
  moment: () => Promise<void>,
) {
  // A usual kernel writes dirty pages within 30 s; that of the test machine may keep them for minutes.
  const first = `${kind === 'late' ? 'systemctl kill -s STOP evha-guard-ev-node; ' : ''}sync -f /`
  await Promise.all(names.map((host) => runOnHost(hosts, host, first)))
  await sleep(random.between(3_000, kind === 'power' ? 5_000 : 10_000))
  await moment()
  await hosts.fault('kill', ...names)
  const committed = await committedBlocks(hosts)
  await hosts.fault('boot', ...names)
  return committed
}
