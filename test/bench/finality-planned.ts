// Planned stops of the producer while data is late. None may put a header on DA twice before its data.

import { withoutPause } from '../hosts/without-pause.ts'
import { headOf, leaderOf } from '../site/blocks.ts'
import { expectReport, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { dataLateMs, fullNode, type Scene } from './finality-scene.ts'

/** `work` may return the report of its run. */
export async function stops(
  scene: Scene,
  name: string,
  nodes: readonly string[],
  work: () => Promise<object>,
  judgesFullNode = true,
): Promise<void> {
  const beganMs = Date.now()
  const repeatedBefore = scene.users.twice
  const report: { outcome?: string; gapMs?: number | null } = await work()
  // After a rollback the report still has the gap of its migration.
  const gapMs = report.outcome === 'migrated' ? report.gapMs : undefined
  const [endMs, head] = [Date.now(), await headOf(scene.hosts, nodes)]
  const [finalMs, fullMs] = await Promise.all([
    scene.finalAfter(nodes, head, endMs),
    judgesFullNode ? scene.finalAfter([fullNode], head, endMs) : undefined,
  ])
  const repeats = await scene.newRepeats()
  const lost = await scene.lostBetween(beganMs, Date.now())
  const repeated = scene.users.twice - repeatedBefore
  const lostFrom = lost[0] && new Date(lost[0]).toISOString().slice(11, 19)
  await scene.tell(
    name,
    beganMs,
    { tookMs: endMs - beganMs, gapMs, head, finalMs, fullMs, repeats, lost: lost.length, lostFrom, repeated },
    {
      'a header twice before its data': repeats.length > 0,
      'not final': finalMs === null,
      'the full node is not final': fullMs === null,
      'transactions lost': lost.length > 0,
      'transactions repeated': repeated > 0,
    },
  )
}

export async function thereAndBackAndThere(scene: Scene): Promise<void> {
  const { hosts, da } = scene
  await da.set({ dataLateMs })
  await stops(scene, 'migration', hosts.names, () => migrates(hosts, 'migrate RUNBOOK', toFinishGate))
  await stops(scene, 'rollback', ['node-1'], () => goesAlone(hosts, 'rollback', 'rollback'))
  await stops(scene, 'second-migration', hosts.names, () => migrates(hosts, 'migrate RUNBOOK', toFinishGate))
  // The source reads the last submissions only after the stop.
  await withoutPause(hosts, async () => {
    await da.set({ readLateMs: 4_000 })
    await stops(scene, 'rollback-without-pause', ['node-1'], () => goesAlone(hosts, 'rollback', 'rollback'))
    await da.set({ readLateMs: 0 })
  })
  await stops(scene, 'third-migration', hosts.names, () => migrates(hosts))
}

export async function changeLeaders(scene: Scene, count: number): Promise<void> {
  const { hosts, da } = scene
  await da.set({ dataLateMs })
  for (let k = 0; k < count; k++) {
    const leader = await leaderOf(hosts)
    const next = hosts.names[(hosts.names.indexOf(leader) + 1) % hosts.names.length]
    const [option, host] = k % 2 === 0 ? ['node', leader] : ['leader', next]
    await stops(scene, `restart-${k + 1}-${option}`, hosts.names, () =>
      expectReport(hosts, 0, `restart RUNBOOK --${option} ${host}`, 'restart'),
    )
  }
}
