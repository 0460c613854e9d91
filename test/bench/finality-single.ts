// Stops of a single sequencer while its data reaches DA later than its headers.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { counterKeys } from '../../src/evnode/rpc/rpc.ts'
import type { RehearsalRecord } from '../../src/run/state/rehearsal-record.ts'
import { addressOf } from '../hosts/hosts.ts'
import { headOf, makesBlocks } from '../site/blocks.ts'
import {
  check,
  expectExit,
  expectReport,
  goesAlone,
  killedAfter,
  migrates,
  toFinishGate,
} from '../site/operator.ts'
import { runOnHost, until } from '../site/site.ts'
import { stops } from './finality-planned.ts'
import { dataLateMs, Miss, type Scene } from './finality-scene.ts'

const sequencer = ['node-1']

/** Only marks that the node has not saved keep its finality then. */
const headersAreAhead = ({ da, hosts }: Scene) =>
  until('submitted headers whose data is still under way', async () => {
    const headers = await hosts.rpcOf('node-1').counter(counterKeys.submitted)
    const submitted = headers.kind === 'ok' ? headers.value : 0
    return (await da.inFlight()).find(
      ({ item, heights: [first = 0], dueMs }) =>
        item === 'data' && first <= submitted && dueMs > Date.now() + 3_000,
    )
  })

/** Attempts that go back: by `abort` from three places in the window, and by the dead-man switch. */
export async function goBack(scene: Scene, count: number): Promise<void> {
  const { hosts, da } = scene
  await da.set({ dataLateMs })
  const steps = ['stopSource', 'warmPeers', 'finalSync']
  for (let k = 0; k < count; k++) {
    const isLeftAlone = k % 4 === 3
    const step = steps[k % 4] ?? 'stopSource'
    await stops(scene, `back-${k + 1}-${isLeftAlone ? 'dead-man' : step}`, sequencer, async () => {
      await headersAreAhead(scene)
      await killedAfter(hosts, step, 'migrate RUNBOOK', ...toFinishGate)
      if (isLeftAlone) await makesBlocks(hosts, ...sequencer)
      return expectReport(hosts, 5, 'abort')
    })
  }
}

/** Each migration but the last is rolled back. The second is killed in its window, and resumed. */
export async function migrateAgainAndAgain(scene: Scene, count: number): Promise<void> {
  const { hosts, da } = scene
  for (let k = 1; k <= count; k++) {
    await da.set({ dataLateMs: k % 2 === 1 ? dataLateMs : 0 })
    await stops(scene, `migration-${k}`, hosts.names, async () => {
      if (k !== 2) return migrates(hosts, 'migrate RUNBOOK', toFinishGate)
      await killedAfter(hosts, 'stopSource', 'migrate RUNBOOK', ...toFinishGate)
      return migrates(hosts, 'resume', toFinishGate)
    })
    if (k < count)
      await stops(scene, `rollback-${k}`, sequencer, () => goesAlone(hosts, 'rollback', 'rollback'))
  }
}

/** A crash loses the marks. The command that `check` prints must bring finality back. */
export async function healCrashed(scene: Scene): Promise<void> {
  const { hosts, da } = scene
  await da.set({ dataLateMs })
  await headersAreAhead(scene)
  await runOnHost(hosts, 'node-1', 'systemctl kill --signal=SIGKILL ev-node')
  await makesBlocks(hosts, ...sequencer)
  await da.set({ dataLateMs: 0 })
  const crashedAt = await headOf(hosts, sequencer)
  let cure: string | undefined
  for (const endMs = Date.now() + 300_000; cure === undefined; await sleep(5_000)) {
    if (Date.now() > endMs)
      throw new Error(`check does not call finality stuck after the crash at ${crashedAt}`)
    const stuck = (await check(hosts)).findings.find(({ id }) => id === 'da-inclusion-stuck')
    cure = /evha (restart \S+)/.exec(stuck?.cure ?? '')?.[1]
  }
  // The crash itself may have repeated a header.
  await scene.newRepeats()
  const typed = cure
  await stops(scene, 'cure', sequencer, () => expectExit(hosts, 0, typed, 'restart'), false)
}

/** The host of DA is the spare one. The rehearsal has its own DA, and its own transactions. */
export async function rehearse({ hosts }: Scene): Promise<void> {
  const production = join(hosts.stateDir, 'production.yaml')
  const text = readFileSync(hosts.runbook, 'utf8').replace('staging: true', '')
  // A spare host has no part in production.
  writeFileSync(production, text.replace(/\{ name: edge.*/, '{ name: node-2 }\n  listen: 9190'))
  const { stdout } = await expectExit(hosts, 0, `rehearse ${production} --on root@${addressOf('da')} --json`)
  const { gap, users, signedTwice } = JSON.parse(stdout) as RehearsalRecord
  process.stdout.write(`${JSON.stringify({ name: 'rehearsal', gapMs: gap?.p50Ms, users, signedTwice })}\n`)
  if (users === undefined || users.lost > 0)
    throw new Miss('rehearsal: transactions were lost, or none was sent')
}
