// Stops of a single sequencer while its data reaches DA later than its headers.

import { setTimeout as sleep } from 'node:timers/promises'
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
import { dataLateMs, type Scene } from './finality-scene.ts'

const sequencer = ['node-1']

/** Only marks that the node has not saved keep its finality then. */
const headersAreAhead = ({ da }: Scene) =>
  until('headers on DA whose data is still under way', async () => {
    const [landed, inFlight] = await Promise.all([da.landed(), da.inFlight()])
    const headers = landed.filter(({ item }) => item === 'header').flatMap(({ heights }) => heights)
    return inFlight.find(({ item, heights }) => item === 'data' && headers.includes(heights[0] ?? 0))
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
