import { dayMs, duration } from '../../base/time-words.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

// With forced inclusion each node keeps its own place on DA, and moves it only while it leads (node.md: Forced inclusion).

type Chain = Pick<NodeConfig, 'forcedInclusionNamespace' | 'blockTimeMs' | 'daBlockTimeMs'>

/** A new leader takes one block time for each DA height, and DA goes on meanwhile. */
export const catchUpMs = (heights: number, { blockTimeMs, daBlockTimeMs }: Chain): number =>
  heights === 0 ? 0 : (heights * blockTimeMs) / Math.max(0, 1 - blockTimeMs / daBlockTimeMs)

const inWords = (ms: number) => (Number.isFinite(ms) ? duration(ms) : 'ever')

const runsTwice = 'and runs the forced transactions of that time again'

/** A single sequencer with forced inclusion must not become a cluster by accident. */
export function forcedFindings(name: string, chain: Chain, { da }: Pick<LoadedRunbook, 'da'>): Finding[] {
  if (chain.forcedInclusionNamespace === '') return []
  const perDay = inWords(catchUpMs(dayMs / chain.daBlockTimeMs, chain))
  const why = `a day after the migration, a new leader makes no ordinary block for ${perDay}, ${runsTwice}; each further day adds as much`
  const seen = `da.forced_inclusion_namespace is set; blocks of ${chain.blockTimeMs} ms, DA blocks of ${chain.daBlockTimeMs} ms`
  const by = da.waiveForcedInclusion
  return by === undefined
    ? [
        blocks('forced-inclusion', name, {
          what: 'the chain has forced inclusion, which is not safe in a cluster',
          why,
          cure: 'keep the single sequencer; or accept this, and write your name into the runbook: da.waiveForcedInclusion',
          evidence: seen,
        }),
      ]
    : [
        warns('forced-inclusion-waived', name, {
          what: `the chain has forced inclusion; ${by} has accepted the risk`,
          why,
          cure: "today's ev-node has no fix: see docs/dev/known-problems.md",
          evidence: seen,
        }),
      ]
}

/** The downtime for users if each member were elected now, ms, by name; members without any are left out. */
export async function forcedDowntimes(
  context: CommonContext,
  members: readonly Host[],
  chain: Chain,
): Promise<(readonly [name: string, ms: number])[]> {
  if (chain.forcedInclusionNamespace === '') return []
  const states = await Promise.all(members.map((host) => orNull(context, () => context.rpc(host).state())))
  const places = members.flatMap(({ spec }, i) =>
    states[i]?.kind === 'ok' ? [[spec.name, states[i].value.daHeight] as const] : [],
  )
  const leaders = Math.max(...places.map(([, at]) => at))
  return places.filter(([, at]) => at < leaders).map(([name, at]) => [name, catchUpMs(leaders - at, chain)])
}

/** The same as a sentence; '' when no member is behind. */
export function downtimesInWords(downtimes: readonly (readonly [string, number])[]): string {
  if (downtimes.length === 0) return ''
  const each = downtimes.map(([name, ms]) => `${inWords(ms)} on ${name}`).join(', ')
  return `the next leader first makes no ordinary block, ${runsTwice}: for ${each}`
}
