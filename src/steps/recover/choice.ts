import { advice, cited } from '../../base/advice.ts'
import {
  type NodeAnswers,
  type Ranked,
  rankedBy,
  type Signed,
  signedBy,
} from '../../cluster/single/ranking.ts'
import type { Unseen } from '../../cluster/single/unseen.ts'
import type { NodesContext } from '../../step-kit/step.ts'
import type { RecoverFacts } from './facts.ts'

export interface Known {
  /** Of the hosts whose stores may be the best. */
  readonly answers: readonly NodeAnswers[]
  /** The same with the other members. */
  readonly all: readonly NodeAnswers[]
  readonly published: readonly Signed[]
  readonly unseen: readonly Unseen[]
  readonly caught: RecoverFacts['catchUp'] | undefined
  /** The members whose stores need not read DA first. */
  readonly readDa?: readonly string[] | undefined
}

const otherBranch =
  'evha would continue the first branch; for another one, power off the hosts of those before it and give them to --lost'

/** Members take a block from their Raft logs only when they are a quorum. */
const wayToRaftLog = (hasQuorum: boolean): Omit<Unseen, 'what'> =>
  hasQuorum
    ? {
        cure: advice`only a Raft log has that block, and this way loses none: ${cited('abort')} starts the members, and their guards make them take the blocks from their Raft logs. Then ${cited('check', { fix: true })}, which installs a missing guard`,
        isOtherWay: true,
      }
    : { cure: 'only a Raft log has that block here, and a lost member may have served it: bring one back' }

/** The store from which the chain continues, and what the operator must be asked first. */
export function chosenAmong(
  context: Pick<NodesContext, 'source' | 'quorum'>,
  known: Known,
): Pick<Ranked, 'ranked' | 'unseen'> {
  const { answers, all, published, caught } = known
  const { on, branches = [], recomputed } = caught ?? {}
  const signed = [...published, ...all.flatMap(signedBy)]
  const byHeight = rankedBy(context, answers, signed, [])
  // Only the store that was caught up has been compared, and only its copy has a proved state.
  const candidates = answers
    .filter(({ host }) => on === undefined || host.spec.name === on)
    .map((one) => (recomputed === undefined ? one : { ...one, store: recomputed.height }))
  const { ranked, unseen, above } = rankedBy(context, candidates, signed, [], known.readDa)
  if (ranked === null) return { ranked, unseen }
  const elsewhere = Math.max(
    0,
    ...published.map(({ height }) => height),
    ...all.map(({ store }) => store ?? 0),
  )
  const isInRaftLog =
    above !== null && elsewhere < above.height && all.some(({ raftLog }) => raftLog === above.height)
  return {
    ranked: { ...ranked, heights: byHeight.ranked?.heights ?? {} },
    unseen: [
      ...branches.map((what) => ({ what, cure: otherBranch })),
      ...(recomputed === undefined || recomputed.refused === '' ? [] : [unfollowable(recomputed)]),
      ...known.unseen,
      ...unseen.map((one) => (isInRaftLog ? { ...one, ...wayToRaftLog(all.length >= context.quorum) } : one)),
    ],
  }
}

const unfollowable = ({
  height,
  refused,
}: {
  readonly height: number
  readonly refused: string
}): Unseen => ({
  what: `block ${height + 1} does not fit the state that evha has computed again, so it was signed on a wrong state or on another branch; the node said: ${refused}`,
  cure: `see whether your full nodes have got past block ${height}, and with which version of the application`,
})
