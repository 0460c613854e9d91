// How fast a cluster can make blocks (node.md: Raft log).
import { quorumOf } from '../../base/quorum.ts'
import type { MeasuredLink } from './timing.ts'

/** The leader commits two barriers and the block, one after the other. */
const commitsPerBlock = 3
/** Raft's database syncs its pages, and then its root. */
const syncsPerCommit = 2

/**
 * The time that Raft takes for each block under the slowest leader, because any member may be elected. A commit is
 * written by the leader, and then by the quickest quorum. `syncMs` is by member; an absent disk costs nothing.
 */
export function raftMsPerBlock(
  links: readonly MeasuredLink[],
  syncMs: Readonly<Record<string, number>> = {},
): number {
  const members = [...new Set(links.map(({ from }) => from))]
  const writeMs = (name: string) => syncsPerCommit * (syncMs[name] ?? 0)
  const commitMs = members.map((leader) => {
    const answers = links.flatMap(({ from, to, rttMs }) => (from === leader ? rttMs + writeMs(to) : []))
    return writeMs(leader) + (answers.sort((a, b) => a - b)[quorumOf(members.length) - 2] ?? 0)
  })
  return commitsPerBlock * Math.max(0, ...commitMs)
}

/** The rate of blocks falls by more than a tenth. */
export const isSlower = (beforeMs: number, afterMs: number): boolean => beforeMs / afterMs < 0.9

export const rateInWords = (everyMs: number): string => String(Number((1_000 / everyMs).toPrecision(2)))

/** The usual time between two blocks of the sequencer, and of the cluster. */
export interface MeasuredPace {
  readonly beforeMs: number
  readonly afterMs: number
}

export const ratesInWords = ({ beforeMs, afterMs }: MeasuredPace): string =>
  `${rateInWords(beforeMs)} a second before, ${rateInWords(afterMs)} now${isSlower(beforeMs, afterMs) ? ': the cluster is slower than the sequencer was' : ''}`
