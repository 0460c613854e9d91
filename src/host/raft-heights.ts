import type { Range, ReadRanges } from '../evnode/store/bolt.ts'
import { highestInRaftLog, raftLogName } from '../evnode/store/raft-heights.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { readRanges } from './files/read-ranges.ts'

/** The most to read of a file at once, because only entries are needed, not blocks. */
const outputBytesMax = 4 * 1024 * 1024

/** The most that one question reads between its ranges. */
const betweenBytesMax = 512 * 1024

/** Each range costs the host four processes while the chain is down, and the newest pages lie close together. */
export const joiningNear =
  (read: ReadRanges): ReadRanges =>
  async (ranges) => {
    const spans: { at: number; length: number }[] = []
    let spare = betweenBytesMax
    for (const { at, length } of ranges.toSorted((a, b) => a.at - b.at)) {
      const last = spans.at(-1)
      const gap = last === undefined ? 0 : Math.max(0, at - last.at - last.length)
      if (last === undefined || gap > spare / 4) spans.push({ at, length })
      else [spare, last.length] = [spare - gap, Math.max(last.length, at + length - last.at)]
    }
    const bytes = await read(spans)
    return ranges.map(({ at, length }) => {
      const k = spans.findLastIndex((span) => span.at <= at)
      const from = at - (spans[k]?.at ?? 0)
      return (bytes[k] ?? Buffer.alloc(0)).subarray(from, from + length)
    })
  }

/** The highest block in the Raft log of a node, among its last `entries`; null when the log is damaged or was written meanwhile. */
export async function highestInRaftLogOf(
  context: CommonContext,
  host: Host,
  entries?: number,
  ifWritten?: 0,
): Promise<number | null> {
  const of = { says: 'read the last entries of the Raft log', dir: host.spec.raftDir, outputBytesMax }
  const asked = (ranges: readonly Range[]) =>
    readRanges(
      context,
      host,
      of,
      ranges.map((range) => ({ ...range, file: raftLogName })),
    )
  const [file] = await asked([{ at: 0, length: 1 }])
  if (!file) return null
  return highestInRaftLog(
    joiningNear(async (ranges) => (await asked(ranges)).map((piece) => piece?.bytes ?? Buffer.alloc(0))),
    file.size,
    entries,
    ifWritten,
  )
}

/** A log that changes faster than evha reads it counts too, because the stop of its node ends that. */
export const isRaftLogReadable = async (context: CommonContext, host: Host): Promise<boolean> =>
  (await highestInRaftLogOf(context, host, undefined, 0)) !== null
