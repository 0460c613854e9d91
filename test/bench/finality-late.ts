// Killed leaders while every DA node is late. Each may cost one hand-over, and that one must restore finality.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Hosts } from '../hosts/hosts.ts'
import { portBehindProxy } from '../hosts/slow-da.ts'
import type { Random } from '../sim/random.ts'
import { headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { strike } from './faults-kinds.ts'
import type { Scene } from './finality-scene.ts'

const readLateMs = 15_000
/** A leader that is stuck again would begin its hand-over within this time. */
const quietMs = 60_000

async function daHeadAt(hosts: Hosts, port: number): Promise<number> {
  const call = '{"jsonrpc":"2.0","id":1,"method":"header.LocalHead","params":[]}'
  const { stdout } = await runOnHost(hosts, 'da', `curl -s --noproxy '*' --json '${call}' 127.0.0.1:${port}`)
  return Number(/"height":"?([1-9]\d*)/.exec(stdout)?.[1])
}

export async function killBesideLateDa(scene: Scene, count: number, random: Random): Promise<void> {
  const { hosts, da } = scene
  await da.set({ readLateMs })
  await sleep(3 * readLateMs)
  const [late = 0, present = 0] = await Promise.all(
    [7_980, portBehindProxy].map((port) => daHeadAt(hosts, port)),
  )
  // The local DA makes a block each second.
  if (!(present - late >= readLateMs / 1_000 - 2))
    throw new Error(`DA is not late: it shows ${late} of ${present}`)
  for (let k = 1; k <= count; k++) {
    const [beganMs, host] = [Date.now(), await leaderOf(hosts)]
    await strike(hosts, 'kill', host, random, () => sleep(random.between(0, 6_000)))
    const endMs = Date.now()
    await Promise.any(hosts.names.map((name) => makesBlocks(hosts, name)))
    const finalMs = await scene.finalAfter(hosts.names, await headOf(hosts), endMs)
    await sleep(quietMs)
    const staysFinal = (await scene.finalAfter(hosts.names, await headOf(hosts), Date.now())) !== null
    const read = `journalctl -q -t evha-guard -o cat --since @${Math.floor(beganMs / 1_000)}`
    const said = (await onAll(hosts, read)).join('\n')
    const [handOvers = 0, restarts, publications] = [
      'makes a planned hand-over',
      'ends the process',
      'has published them again',
    ].map((words) => said.split(words).length - 1)
    await scene.tell(
      `late-${k}`,
      beganMs,
      { host, finalMs, handOvers, restarts, publications },
      { 'not final': finalMs === null || !staysFinal, 'more than one hand-over': handOvers > 1 },
    )
  }
}
