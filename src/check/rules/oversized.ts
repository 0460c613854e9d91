// A block that no blob can hold, and the setting that lets wallets make one.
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
