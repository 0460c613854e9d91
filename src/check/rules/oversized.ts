// A block that no blob can hold, and the setting that lets wallets make one.
import { type Advice, advice, commandsIn, wait } from '../../base/advice.ts'
import { oversizedFinding } from '../../chain/da/oversized.ts'
import { everyNode, type Finding } from '../../step-kit/finding.ts'
import { onCluster, scrapeFindings } from '../full-blocks.ts'
import { ifKnown } from '../measured.ts'
import { ofCluster, type Rule } from './rule.ts'

export const oversizedRules: readonly Rule[] = [
  ofCluster('whether each block fits into a blob', 'canBlock', ({ oversized, nodes }) => {
    if (oversized !== undefined) return [oversizedFinding(oversized)]
    return nodes
      .map(({ settings }) => ifKnown(settings))
      .flatMap((member) =>
        member?.execution === undefined ? [] : scrapeFindings(everyNode, member.config, onCluster),
      )
      .slice(0, 1)
  }),
]

/** What leaders that exit in turn, or a chain that waits, look like. */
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

/** The blocks that no repair mends, and what to do about their effects. */
const curesBehind: Partial<Record<Finding['id'], Advice>> = {
  'block-too-large': 'fix block-too-large first, and then check again',
  'chain-waits-for-clock': advice`${wait} for the time that chain-waits-for-clock names, and then check again`,
}

/** Beside such a block its effects have no fix of their own. */
export function behindOversized(findings: readonly Finding[]): readonly Finding[] {
  const [cure] = findings.flatMap(({ id, level }) => (level === 'blocks' ? (curesBehind[id] ?? []) : []))
  if (cure === undefined) return findings
  return findings.map((one) =>
    effects.includes(one.id) || commandsIn(one.cure).some(({ verb }) => verb === 'repair')
      ? { ...one, cure }
      : one,
  )
}
