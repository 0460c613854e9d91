// How close an EVM chain's pace lets a sender come to a block that no blob can hold (node.md: Blob limit).
// ev-reth gives the node 1.85 MiB at a scrape, so such a block needs three scrapes after the last block.
import { type Advice, advice, evha, textOf } from '../base/advice.ts'
import { defaultScrapeIntervalMs } from '../evnode/config/config.ts'
import { durationText } from '../evnode/config/go-duration.ts'
import type { GateEvidence, SeenChain } from '../step-kit/facts.ts'
import { type Finding, warns } from '../step-kit/finding.ts'

type Pace = Pick<SeenChain, 'blockTimeMs' | 'scrapeIntervalMs'>

/** Says how to give the chain this scrape interval. */
type Change = (interval: string) => Advice

export const onCluster: Change = (interval) => evha('restart', { config: `node.scrape_interval=${interval}` })

/** `evha restart` changes no setting of a single sequencer. */
export const onSequencer =
  (host: string, then: Advice): Change =>
  (interval) =>
    advice`on ${host} set node.scrape_interval to ${interval}, in evnode.yaml or in the flag or variable that overrides it; ${then}`

/** The shortest interval at which a block that is on time gets two scrapes at most, and never below the node's default. */
export const scrapeIntervalFor = (blockTimeMs: number): number =>
  Math.max(blockTimeMs, defaultScrapeIntervalMs)

/** For an EVM chain. A block of the test application can be too large with a single scrape. */
export function scrapeFindings(
  host: string,
  { blockTimeMs, scrapeIntervalMs = defaultScrapeIntervalMs }: Pace,
  change: Change,
): Finding[] {
  if (scrapeIntervalMs >= blockTimeMs) return []
  return [
    warns('block-too-large', host, {
      what: 'wallets can make a block that no blob can hold, because the node fetches transactions more often than it makes blocks',
      why: 'three fetches between two blocks can fill one beyond the limit; each node that submits it exits, and finality stops until the node is built again',
      cure: advice`${change(durationText(blockTimeMs))}. Then only a block that takes twice its time leaves room for three`,
      evidence: `node.scrape_interval is ${durationText(scrapeIntervalMs)}, and node.block_time is ${durationText(blockTimeMs)}`,
    }),
  ]
}

/** For the gate before a cluster's first block. No interval removes the risk, so every EVM chain gets the row. */
export function fullBlockRows(
  chain: Pace & Pick<SeenChain, 'execution'>,
  change: Change,
): GateEvidence['evidence'] {
  if (chain.execution === undefined) return []
  const gap = durationText(2 * (chain.scrapeIntervalMs ?? defaultScrapeIntervalMs))
  return [
    [
      'full blocks',
      `a sender can end finality with a block that fits no blob, if one block takes over ${gap}`,
    ],
    ...scrapeFindings('', chain, change).map(
      ({ evidence, cure }) => ['', `${evidence}: ${textOf(cure)}`] as const,
    ),
  ]
}
