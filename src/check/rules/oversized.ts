// A block that no blob can hold, and the setting that lets wallets make one.
import { oversizedFinding } from '../../chain/da/oversized.ts'
import { durationText } from '../../evnode/config/go-duration.ts'
import { everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import { ifKnown } from '../measured.ts'
import type { MemberSettings } from '../snapshot.ts'
import { ofCluster, type Rule } from './rule.ts'

export const oversizedRules: readonly Rule[] = [
  ofCluster('whether each block fits into a blob', 'canBlock', ({ oversized, nodes }) => {
    if (oversized !== undefined) return [oversizedFinding(oversized)]
    return nodes.flatMap(({ settings }) => scrapesPileUp(ifKnown(settings))).slice(0, 1)
  }),
]

/** ev-reth gives the node 1.85 MiB at a scrape, so it takes three scrapes between two blocks to fill a blob. */
function scrapesPileUp(member: MemberSettings | undefined): Finding[] {
  if (member?.execution === undefined) return []
  const { blockTimeMs, scrapeIntervalMs } = member.config
  if (scrapeIntervalMs >= blockTimeMs) return []
  return [
    warns('block-too-large', everyNode, {
      what: 'wallets can make a block that no blob can hold, because the node fetches transactions more often than it makes blocks',
      why: 'three fetches between two blocks can fill one beyond the limit; each leader then exits, and finality stops until the node is built again',
      cure: `evha restart RUNBOOK --config node.scrape_interval=${durationText(blockTimeMs)}; then only a block that takes twice its time leaves room for three`,
      evidence: `node.scrape_interval is ${durationText(scrapeIntervalMs)}, and node.block_time is ${durationText(blockTimeMs)}`,
    }),
  ]
}

/** What leaders that exit in turn look like. */
const effects: readonly Finding['id'][] = [
  'chain-down',
  'blocks-slow',
  'users-unserved',
  'da-not-submitted',
  'da-inclusion-stuck',
  'leaders-lost',
  'restarted-often',
  'member-stopped',
  'member-restarts',
  'member-silent',
  'member-stuck',
  'member-waits',
]

/** Beside such a block its effects have no fix of their own, and `repair` refuses. */
export function behindOversized(findings: readonly Finding[]): readonly Finding[] {
  if (!findings.some(({ id, level }) => id === 'block-too-large' && level === 'blocks')) return findings
  const cure = 'fix block-too-large first, and then check again'
  return findings.map((one) =>
    effects.includes(one.id) || one.cure.includes('evha repair') ? { ...one, cure } : one,
  )
}
