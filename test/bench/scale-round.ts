// One migration of `script/bench scale`, in its parts: up to the cutover gate, the window, and the way back.

import type { Report } from '../../src/run/api.ts'
import type { Hosts } from '../hosts/hosts.ts'
import { peakMbIn } from '../peak-memory.ts'
import { headOf, makesBlocks } from '../site/blocks.ts'
import { confirm, realNode, runOnHost } from '../site/site.ts'
import { keepReport } from './kept-reports.ts'
import { killDuringCopy } from './killed-copy.ts'
import { noteRemaining, worstError } from './remaining.ts'
import type { SizeName } from './store-sizes.ts'
import type { WholeRound } from './window-round.ts'
import { windowIn } from './window-round.ts'

/** Runs evha, and throws unless the run has this outcome afterwards. */
async function evhaUntil(hosts: Hosts, outcome: Report['outcome'], ...args: string[]) {
  const { stdout, stderr } = await hosts.evha(...args, '--json')
  const report = stdout === '' ? null : (JSON.parse(stdout) as Report)
  if (report?.outcome !== outcome) throw new Error(stderr)
  return { report, memoryMb: peakMbIn(stderr) }
}

/** Approves cutover and commit, measures the window, and rolls back. */
export type Migrate = () => Promise<ScaleRound>

/** Brings a migration to its cutover gate. */
export async function atTheGate(
  hosts: Hosts,
  planned: Pick<ScaleRound, 'size' | 'kind' | 'turn'>,
): Promise<Migrate> {
  await makesBlocks(hosts, 'node-1')
  const began = await headOf(hosts, ['node-1'])
  const sentSince = planned.size === 'killed' ? await killDuringCopy(hosts) : null
  const noted = noteRemaining(hosts.stateDir)
  const first = sentSince === null ? ['migrate', hosts.runbook] : ['resume']
  const waiting = await evhaUntil(hosts, 'waiting', ...first).finally(noted)
  if (planned.kind === 'restarted') {
    await runOnHost(hosts, 'node-1', 'systemctl restart ev-node.service')
    await makesBlocks(hosts, 'node-1')
  }
  return async () => {
    const { report, memoryMb } = await evhaUntil(
      hosts,
      'migrated',
      'resume',
      ...confirm(hosts, 'cutover', 'commit'),
    )
    keepReport(hosts, report)
    const seeding = report.steps.findLast(({ state }) => state === 'seedData')
    const seedMs = seeding?.durationMs ?? Number.NaN
    const seededMs = Date.parse(seeding?.startedAt ?? '')
    const sentAfterKill = (await sentSince?.()) ?? null
    const window = await windowIn(hosts, report, began)
    // A cluster that ran on would slow the windows of other stores by a tenth.
    await evhaUntil(hosts, 'rolledBack', 'rollback', ...confirm(hosts, 'rollback'))
    return {
      ...planned,
      ...window,
      sentAfterKill,
      real: realNode,
      seedMs,
      memoryMb: Math.max(waiting.memoryMb, memoryMb),
      remainingError: worstError(noted(), seededMs, seededMs + seedMs),
    }
  }
}

/** Migrations after a rollback; `restarted`: the sequencer restarts while the cutover gate waits. */
export const laterKinds = ['again', 'restarted'] as const
export type Kind = 'first' | (typeof laterKinds)[number]

/** These stores are held against the first of them. */
export const comparedSizes = ['4M', '20000', 'others', '10G'] as const

export interface ScaleRound extends WholeRound {
  readonly size: SizeName
  readonly kind: Kind
  /** Rounds of one turn and kind had their windows one right after the other. */
  readonly turn: number
  readonly real: boolean
  readonly seedMs: number
  readonly memoryMb: number
  /** The worst error of the remaining time, as a part of it; null for a copy of less than a minute. */
  readonly remainingError: number | null
  /** What a peer received after evha was killed, as a part of the file; null if it was not killed. */
  readonly sentAfterKill: number | null
}
