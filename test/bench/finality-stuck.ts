// A cluster of an evha that does not heal is struck until its finality stands. Then `check --fix` must heal it.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Hosts } from '../hosts/hosts.ts'
import type { Random } from '../sim/random.ts'
import { headOf, includedOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { until } from '../site/site.ts'
import { strike } from './faults-kinds.ts'
import { betweenHeaderAndData } from './finality-faults.ts'
import { fullNode, type Scene } from './finality-scene.ts'

const killsMax = 8
/** Several rounds of a follower's polling. */
const readMs = 30_000

/** Stuck at a repeated header, which no restart cures. */
export async function strikeUntilStuck(scene: Scene, random: Random): Promise<void> {
  const { hosts, da } = scene
  const beganMs = Date.now()
  for (let kills = 1; kills <= killsMax; kills++) {
    await strike(hosts, 'kill', await leaderOf(hosts), random, () => betweenHeaderAndData(scene))
    await makesBlocks(hosts)
    const head = await headOf(hosts)
    await until(`data above block ${head} on DA`, async () =>
      (await da.landed()).find(({ item, heights }) => item === 'data' && heights.some((one) => one > head)),
    )
    await da.set({ dataLateMs: 0 })
    const repeats = await scene.newRepeats()
    if (repeats.length === 0) continue
    await sleep(readMs)
    const included = await Promise.all(hosts.names.map((host) => includedOf(hosts, host)))
    if (included.some((height) => height !== undefined && repeats.includes(height + 1)))
      return scene.tell('stuck', beganMs, { kills, head, repeats }, {})
  }
  throw new Error(`no member is stuck after ${killsMax} kills`)
}

export async function healStuck(scene: Scene, healer: Hosts): Promise<void> {
  const beganMs = Date.now()
  const fixed = await healer.evha('check', healer.runbook, '--fix', '--yes')
  process.stderr.write(fixed.stdout + fixed.stderr)
  const [endMs, head] = [Date.now(), await headOf(healer)]
  const full = scene.finalAfter([fullNode], head, endMs)
  const finalMs = await scene.finalAfter(healer.names, head, endMs)
  const green = await scene.greenAfter(endMs, healer)
  const lost = (await scene.lostBetween(beganMs, Date.now())).length
  await scene.tell(
    'healed',
    beganMs,
    { fixMs: endMs - beganMs, fixExit: fixed.code, head, finalMs, ...green, fullMs: await full, lost },
    {
      'not final': finalMs === null,
      'no check passed in time': green.checkMs === null,
      'transactions lost': lost > 0,
    },
  )
}
