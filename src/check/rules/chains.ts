import { advice, evha, ifSo } from '../../base/advice.ts'
import { blocks, everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import { known } from '../measured.ts'
import type { ChainSnapshot, Chains, OnDa } from '../snapshot.ts'
import { repairOf } from './members.ts'
import { ofCluster } from './rule.ts'

type Difference = Chains['differences'][number]

/** The members that lack the block of the majority; null when there is no majority. */
function minorityAt({ hashes }: Difference): string[] | null {
  const all = Object.values(hashes)
  const good = all.find((hash) => 2 * all.filter((other) => other === hash).length > all.length)
  return good === undefined ? null : Object.keys(hashes).filter((name) => hashes[name] !== good)
}

const inWords = ({ hashes }: Difference) =>
  Object.entries(hashes)
    .map(([name, hash]) => `${name} has ${hash}`)
    .join(', ')

const chooseBranch = advice`${evha('recover')}; it compares the stores with DA and your full nodes, shows the branches, and asks before it continues one`

export const sameChain = ofCluster<ChainSnapshot>("the members' blocks", 'canBlock', ({ chains }, roster) => {
  const firstOf = new Map<string, Difference>()
  for (const difference of known(chains).differences) {
    const minority = minorityAt(difference)
    // Without a majority evha cannot tell which side is the chain, so it names no member to repair.
    if (minority === null || minority.some((name) => repairOf(name, roster) === null)) {
      const isComplete = roster.voting.length === roster.seats.length
      return [
        blocks('chain-forked', everyNode, {
          what: `the members have different blocks at height ${difference.height}, and no majority agrees on one of them`,
          why: 'at least one of them serves a fork',
          cure: isComplete
            ? chooseBranch
            : advice`bring back the members that are down; if they are lost: ${ifSo(chooseBranch)}`,
          evidence: inWords(difference),
        }),
      ]
    }
    for (const name of minority) if (!firstOf.has(name)) firstOf.set(name, difference)
  }
  return [...firstOf].map(([name, difference]) =>
    blocks('member-forked', name, {
      what: `its blocks differ from the majority's, starting at block ${difference.height}`,
      why: 'this member serves a fork, and as leader it would sign those heights a second time',
      cure: repairOf(name, roster) ?? chooseBranch,
      evidence: `at block ${difference.height}, ${inWords(difference)}`,
    }),
  )
})

/** Nothing takes a header back from DA, so a contradiction blocks once and is a warning from then on. */
export function contradictionFindings(host: string, { contradicted, earlier, from, to }: OnDa): Finding[] {
  const heights = contradicted.length > 0 ? contradicted : earlier
  if (heights.length === 0) return []
  const more =
    heights.length === 1 ? '' : `, and at ${heights.length - 1} more heights up to ${heights.at(-1)}`
  return [
    (contradicted.length > 0 ? blocks : warns)('da-contradicts', host, {
      what: `DA has a signed block that differs from the chain's at height ${heights[0]}${more}`,
      why: 'the height was signed twice; a full node that took that block from DA is on another branch, and stops',
      cure: `compare block ${heights[0]} of your full nodes with this chain's, and give those that differ a copy of this chain's store`,
      evidence:
        contradicted.length > 0
          ? `the proposer's headers at the DA heights ${from} to ${to}`
          : 'an earlier check found it',
    }),
  ]
}

export const sameOnDa = ofCluster('the blocks on DA', 'canBlock', ({ onDa }) =>
  contradictionFindings(everyNode, known(onDa)),
)
