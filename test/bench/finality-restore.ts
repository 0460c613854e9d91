// All machines are restored together with their DA node, which then lags. Only DA's network knows that the chain was further.

import { setTimeout as sleep } from 'node:timers/promises'
import { daClient } from '../../src/evnode/da.ts'
import { backUp, restore } from '../hosts/backups.ts'
import { headOf, leaderOf, makesBlocks, submitsHead } from '../site/blocks.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { fullNode, type Scene } from './finality-scene.ts'

const lagMs = 75_000
/** For a guard to ask the synced DA node, and to draw a wrong conclusion. */
const afterLagMs = 30_000

export async function restoreBesideLaggingDa(scene: Scene, isNetworkFrozen: boolean): Promise<void> {
  const { hosts, da, witness, users } = scene
  const beganMs = Date.now()
  // The members would take the lost blocks from it, and no guard would need DA.
  await runOnHost(hosts, fullNode, '! systemctl is-active -q full-node || systemctl stop full-node')
  await backUp(hosts, 'old')
  const daHead = await daClient(hosts.openDa, { address: 'http://localhost', timeoutMs: 10_000 }).head()
  if (daHead.kind !== 'ok') throw new Error(`DA names no head: ${daHead.kind}`)
  await onAll(hosts, 'systemctl start ev-node')
  await makesBlocks(hosts)
  await submitsHead(hosts, await leaderOf(hosts))
  users.stop()
  await witness.read()
  const head = await headOf(hosts)
  await backUp(hosts, 'new')
  await da.set({ frozenAt: daHead.value, isNetworkFrozen })
  await restore(hosts, 'old', 'machines')
  await sleep(lagMs)
  await witness.read()
  await da.set({ frozenAt: 0 })
  await sleep(afterLagMs)
  await scene.tell('restore', beganMs, { isNetworkFrozen, head }, {})

  // A guard that never lets a restored member sign would have passed so far.
  await restore(hosts, 'new', 'homes')
  const restoredMs = Date.now()
  const finalMs = await scene.finalAfter(hosts.names, await headOf(hosts), restoredMs)
  await scene.tell('restore-newest', restoredMs, { finalMs }, { 'not final': finalMs === null })
}
