import { advice, cited } from '../../base/advice.ts'
import { EvhaError } from '../../base/errors.ts'
import type { JournalContent } from '../read-journal.ts'
import type { JournalRecord } from '../record.ts'

/** A whole copy of one run's journal, and its place. */
export interface Copy {
  /** A host's name; null for this workstation. */
  readonly host: string | null
  readonly content: Pick<JournalContent, 'records' | 'lines'>
}

/** The last epoch in which a journal was written; 0 before the first lease. */
export function epochOf(records: readonly JournalRecord[]): number {
  const last = records.findLast((record) => record.type === 'lease')
  return last?.type === 'lease' ? last.epoch : 0
}

/**
 * The copy from which a run continues. `copies` must include those of a majority of the hosts, because at least one of
 * them then has every line that a majority acknowledged. The highest epoch wins, then the longest chain. Two different
 * continuations in one epoch can only come from outside of evha, and then a majority must have one of them. Throws
 * EvhaError 'contradiction' when no majority does.
 */
export function chooseCopy(copies: readonly Copy[], quorum: number): Copy | null {
  const epoch = Math.max(0, ...copies.map((copy) => epochOf(copy.content.records)))
  const newest = copies.filter((copy) => epochOf(copy.content.records) === epoch)
  const tips = newest.filter((copy) => !newest.some((other) => goesOn(other, copy)))
  const [first, second] = distinct(tips)
  if (first === undefined || second === undefined) return first ?? null
  const backed = distinct(tips).find((tip) => hostsBehind(tip, tips, copies) >= quorum)
  if (backed !== undefined) return backed
  throw goneTwoWays(first, second)
}

/** True when `longer` begins with all of `shorter` and has more lines. */
export const goesOn = (longer: Copy, shorter: Copy): boolean =>
  longer.content.lines.length > shorter.content.lines.length &&
  sharedLines(longer, shorter) === linesOf(shorter)

/** How many lines two journals have in common, from the first one on. */
export function sharedLines(one: Copy, other: Copy): number {
  const most = Math.min(linesOf(one), linesOf(other))
  // Each line has the hash of the one before, so two equal lines mean equal beginnings.
  let [equal, unequal] = [0, most + 1]
  while (unequal - equal > 1) {
    const middle = (equal + unequal) >> 1
    if (one.content.lines[middle - 1] === other.content.lines[middle - 1]) equal = middle
    else unequal = middle
  }
  return equal
}

const linesOf = ({ content }: Copy) => content.lines.length

const distinct = (copies: readonly Copy[]): Copy[] =>
  copies.filter(
    (copy, i) =>
      !copies.slice(0, i).some((other) => other.content.lines.at(-1) === copy.content.lines.at(-1)),
  )

/** The hosts whose copy follows this tip beyond the last fork from the others. */
function hostsBehind(tip: Copy, tips: readonly Copy[], copies: readonly Copy[]): number {
  const others = distinct(tips).filter((other) => other !== tip)
  const fork = Math.max(...others.map((other) => sharedLines(tip, other)))
  return copies.filter(
    (copy) => copy.host !== null && linesOf(copy) > fork && sharedLines(copy, tip) === linesOf(copy),
  ).length
}

function goneTwoWays(one: Copy, other: Copy): EvhaError {
  const where = ({ host }: Copy) => host ?? 'this workstation'
  const fork = sharedLines(one, other)
  return new EvhaError({
    kind: 'contradiction',
    message: `the journal on ${where(one)} and the one on ${where(other)} differ after line ${fork}, and neither version is on a majority of the hosts`,
    changedAnything: 'unknown',
    retryable: false,
    hint: advice`do not start or stop a node; compare the two files line by line, and inspect the hosts with ${cited('check', { runbook: null })}`,
  })
}
