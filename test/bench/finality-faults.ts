// Faults of the leader, after each of which blocks must become final again with nobody typing.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '../sim/random.ts'
import { headOf, includedOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { until } from '../site/site.ts'
import { strike } from './faults-kinds.ts'
import { dataLateMs, fullNode, type Scene } from './finality-scene.ts'

const kinds = ['kill', 'power', 'freeze', 'blip'] as const
/** A leader takes with it what it had not sealed, and the proxy needs some checks to find the next one. */
const own = { beforeMs: 5_000, afterMs: 3_000 }

const electionMs = 5_000

/** Makes data late, and waits for headers in flight that will be on DA long before their data. */
export async function betweenHeaderAndData({ da }: Scene): Promise<void> {
  await da.set({ dataLateMs })
  await until('headers in flight ahead of their data', async () => {
    const inFlight = await da.inFlight()
    // The fault itself needs a login.
    const headers = inFlight.find(({ item, dueMs }) => item === 'header' && dueMs > Date.now() + 2_000)
    const last = headers?.heights.at(-1)
    if (headers === undefined || last === undefined) return undefined
    const early = [...inFlight, ...(await da.landed())].filter(({ dueMs }) => dueMs < headers.dueMs + 12_000)
    return early.some(({ item, heights }) => item === 'data' && heights.includes(last)) ? undefined : true
  })
}

export async function strikeLeaders(scene: Scene, count: number, random: Random): Promise<void> {
  const { hosts, da } = scene
  const first = random.between(0, kinds.length - 1)
  let [countedMs, fullNeeds] = [Date.now(), 0]
  for (let k = 0; k < count; k++) {
    // Shifted after each four, so that every kind is timed in its turn.
    const kind = kinds[(first + k + Math.floor(k / 4)) % kinds.length] ?? 'kill'
    const [isTimed, hasBurst, beganMs] = [k % 4 === 0, k % 5 === 2, Date.now()]
    const host = await leaderOf(hosts)
    let struckMs = 0
    await strike(hosts, kind, host, random, async () => {
      // Otherwise each fault would come at the same point between two submissions.
      await sleep(random.between(0, 6_000))
      if (hasBurst) await scene.burst()
      if (isTimed) await betweenHeaderAndData(scene)
      struckMs = Date.now()
    })
    const endMs = Date.now()
    const blocks = Promise.any(hosts.names.map((name) => makesBlocks(hosts, name))).then(
      () => Date.now() - endMs,
      () => null,
    )
    // A short fault may cause its election only now, and the last leader's submissions say nothing of the next one.
    await Promise.all([blocks, sleep(electionMs)])
    const head = await headOf(hosts)
    // Nobody heals a full node, so one that still stands since an earlier fault is not waited for.
    const isFullStuck = ((await includedOf(hosts, fullNode)) ?? 0) < fullNeeds
    const full = isFullStuck ? null : scene.finalAfter([fullNode], head, endMs)
    const [blocksMs, finalMs] = await Promise.all([blocks, scene.finalAfter(hosts.names, head, endMs)])
    await da.set({ dataLateMs: 0 })
    const green = await scene.greenAfter(endMs)
    const [fullMs, untilMs] = [await full, Date.now()]
    const lost = (await scene.lostBetween(countedMs, untilMs)).map((atMs) => atMs - struckMs)
    const ownMs = endMs - struckMs + (blocksMs ?? 0) + own.afterMs
    const outside = lost.filter((ms) => ms < -own.beforeMs || ms > ownMs)
    countedMs = untilMs
    fullNeeds = head
    await scene.tell(
      `fault-${k + 1}`,
      beganMs,
      {
        kind,
        host,
        isTimed,
        hasBurst,
        struck: new Date(struckMs).toISOString().slice(11, 23),
        head,
        blocksMs,
        finalMs,
        ...green,
        fullMs,
        repeats: await scene.newRepeats(),
        lostInFault: lost.length - outside.length,
        lostOutside: outside.length,
        lostOutsideAtMs: outside.slice(0, 10),
      },
      {
        'not final': finalMs === null,
        'no check passed in time': green.checkMs === null,
        'transactions lost': outside.length > 0,
      },
    )
  }
}
