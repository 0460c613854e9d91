// One migration through `finish` on its own hosts, judged by the nodes' blocks and not by evha.

import type { Report } from '../../src/run/api.ts'
import type { Hosts } from '../hosts/hosts.ts'
import { type Chain, chainOf, heightOf } from '../site/blocks.ts'
import { migrates } from '../site/operator.ts'
import { until } from '../site/site.ts'

export const nodes = 5
/** A node takes part when it has this many blocks after the gap. */
const blocksAfter = 5

export interface WindowRound {
  /** From the last block of the single sequencer to the first of the cluster. */
  readonly gapMs: number
  readonly ownMs: number
  readonly predictedMs: number
  readonly voting: number
  readonly forks: number
  readonly copiedBytes: number
}

/** Also has the longest time between two blocks before the gap. */
export interface WholeRound extends WindowRound {
  readonly longestBeforeMs: number
}

/** Migrates when the single sequencer has this many blocks; throws when that fails. */
export async function windowOn(
  hosts: Hosts,
  headBefore: number,
): Promise<{ seen: WindowRound; report: Report }> {
  await until(`height ${headBefore}`, async () =>
    ((await heightOf(hosts, 'node-1')) ?? 0) >= headBefore ? true : undefined,
  )
  const { said: _, ...report } = await migrates(hosts)
  return { seen: await windowIn(hosts, report), report }
}

/** The number of blocks before the gap to look at. */
const blocksBefore = 350
/** The first blocks of a chain may come late. */
const firstBlocks = 5

/** Judges a finished migration by the nodes' blocks, from the height `began` on. */
export async function windowIn(hosts: Hosts, report: Report, began = firstBlocks): Promise<WholeRound> {
  const first = report.firstClusterHeight ?? 0
  const from = Math.max(began, first - blocksBefore)
  const chains = await settled(hosts, from, first)
  const longest = longestOf(chains)
  const sameAs = (one: Chain) =>
    one.links.length > blocksAfter && one.links.every((link, k) => link === longest.links[k])
  const { timesMs } = longest
  return {
    gapMs: (timesMs[first - from] ?? Number.NaN) - (timesMs[first - from - 1] ?? Number.NaN),
    longestBeforeMs: gapOf(timesMs.slice(0, first - from)),
    ownMs: report.ownOverheadMs ?? Number.NaN,
    predictedMs: report.predictedGapMs ?? Number.NaN,
    voting: chains.filter((chain) => chain !== undefined && sameAs(chain)).length,
    forks: forksIn(chains),
    copiedBytes: report.bytesSeeded,
  }
}

/** Every node's chain, after the first cluster blocks had time to reach all. */
async function settled(hosts: Hosts, from: number, first: number): Promise<(Chain | undefined)[]> {
  const enough = (chain: Chain | undefined) => (chain?.head ?? 0) >= first + blocksAfter
  return until('blocks after the gap', async () => {
    const chains = await Promise.all(hosts.names.map((host) => chainOf(hosts, host, from)))
    return chains.every(enough) ? chains : undefined
  })
}

const longestOf = (chains: readonly (Chain | undefined)[]): Chain =>
  chains
    .flatMap((chain) => (chain === undefined ? [] : [chain]))
    .reduce((a, b) => (b.links.length > a.links.length ? b : a))

/** The longest time between two blocks. */
const gapOf = (timesMs: readonly number[]): number =>
  Math.max(0, ...timesMs.slice(1).map((at, k) => at - (timesMs[k] ?? at)))

/** The number of heights at which two nodes have different blocks. */
function forksIn(chains: readonly (Chain | undefined)[]): number {
  const length = Math.max(...chains.map((chain) => chain?.links.length ?? 0))
  return Array.from({ length }, (_, k) =>
    new Set(chains.flatMap((chain) => chain?.links[k] ?? [])).size > 1 ? 1 : 0,
  ).reduce<number>((sum, one) => sum + one, 0)
}
