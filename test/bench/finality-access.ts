// A leader that leaves for a reason of its own: its DA account is empty, or its host is rebooted.

import { setTimeout as sleep } from 'node:timers/promises'
import { addressOf } from '../hosts/hosts.ts'
import { headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { GuardJournals } from '../site/guard-actions.ts'
import { until } from '../site/site.ts'
import type { Scene } from './finality-scene.ts'

/** Twice the time in which a guard hands over for an account. */
const circleMs = 180_000

async function actionsSince({ hosts }: Scene, sinceMs: number) {
  const actions = (await new GuardJournals(hosts).actions()).filter(({ atMs }) => atMs >= sinceMs)
  const handOvers = actions.filter(({ kind }) => kind === 'hand-over').length
  return { handOvers, otherActions: actions.length - handOvers }
}

/** From now on only these members have funds. Blocks must become final after one hand-over. */
async function leaveFundsTo(scene: Scene, name: string, funded: readonly string[]): Promise<void> {
  const { hosts, da } = scene
  const [beganMs, host] = [Date.now(), await leaderOf(hosts)]
  await da.set({ emptyFor: hosts.names.filter((one) => !funded.includes(one)).map(addressOf) })
  // Submissions that are under way still land.
  await sleep(10_000)
  const finalMs = await scene.finalAfter(hosts.names, await headOf(hosts), beganMs)
  const [actions, leader] = [await actionsSince(scene, beganMs), await leaderOf(hosts)]
  const lost = (await scene.lostBetween(beganMs, Date.now())).length
  await scene.tell(
    name,
    beganMs,
    { host, leader, finalMs, ...actions, lost },
    {
      'not final': finalMs === null,
      'not one hand-over': actions.handOvers !== 1 || actions.otherActions > 0,
      'transactions lost': lost > 0,
    },
  )
}

export async function emptyAccounts(scene: Scene): Promise<void> {
  const { hosts, da } = scene
  const first = await leaderOf(hosts)
  const others = hosts.names.filter((one) => one !== first)
  await leaveFundsTo(scene, 'leader-empty', others)
  const beganMs = Date.now()
  await da.set({ emptyFor: hosts.names.map(addressOf) })
  await sleep(circleMs)
  const actions = await actionsSince(scene, beganMs)
  await scene.tell('all-empty', beganMs, actions, {
    'the lead circles': actions.handOvers + actions.otherActions > 0,
  })
  await leaveFundsTo(scene, 'one-refilled', [first])
  await da.set({ emptyFor: [] })
}

export async function rebootLeaders(scene: Scene, count: number): Promise<void> {
  const { hosts } = scene
  const bootOf = async (host: string) =>
    (await hosts.on(host, 'systemctl show -p UserspaceTimestampMonotonic')).stdout
  for (let k = 1; k <= count; k++) {
    const [beganMs, host] = [Date.now(), await leaderOf(hosts)]
    const boot = await bootOf(host)
    // The reboot may end the connection before the command has answered. The new boot shows that it worked.
    await hosts.on(host, 'reboot')
    await until(`a new boot of ${host}`, async () => ![boot, ''].includes(await bootOf(host)) || undefined)
    const rebootMs = Date.now() - beganMs
    await makesBlocks(hosts, host)
    const finalMs = await scene.finalAfter(hosts.names, await headOf(hosts), beganMs + rebootMs)
    const lost = (await scene.lostBetween(beganMs, Date.now())).length
    await scene.tell(
      `reboot-${k}`,
      beganMs,
      { host, rebootMs, finalMs, ...(await actionsSince(scene, beganMs)), lost },
      { 'not final': finalMs === null, 'transactions lost': lost > 0 },
    )
  }
}
