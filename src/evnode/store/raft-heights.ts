import { objectOr } from '../json.ts'
import { readVarint } from '../wire.ts'
import { isDamage, lastEntriesAtRest, type ReadRanges, WrittenMeanwhile } from './bolt.ts'
import { bytesOfField } from './msgpack.ts'

/** The file of a node's Raft log, in its Raft directory (node.md: Raft directory). */
export const raftLogName = 'raft-log.db'

/**
 * How many of the last entries to read: a leader that lost its lease may repeat earlier proposals, but no more than
 * this.
 */
const entriesMax = 512
/** Enough for Raft's own fields and the block's first one, its height. */
const headBytes = 256
/** The simulation's log is text; its last lines fit in here. */
const textBytes = 256 * 1024

/**
 * The highest block in the last entries of a node's Raft log, committed or not; 0 if they have no block. A leader's
 * block is in the logs of a majority before it is in any store. null for a file that cannot be read as such a log.
 * `ifWritten` is the answer when the node wrote the file meanwhile.
 */
export async function highestInRaftLog(
  read: ReadRanges,
  fileBytes: number,
  max = entriesMax,
  ifWritten: 0 | null = null,
): Promise<number | null> {
  if (fileBytes === 0) return 0
  const [first = Buffer.alloc(0)] = await read([{ at: 0, length: 1 }])
  if (first.toString('latin1') === '{') return highestInText(read, fileBytes)
  try {
    const heads = await lastEntriesAtRest(read, 'logs', { max, headBytes })
    return Math.max(0, ...heads.map(heightIn))
  } catch (thrown) {
    if (thrown instanceof WrittenMeanwhile) return ifWritten
    if (isDamage(thrown)) return null
    throw thrown
  }
}

/** Raft's entry is msgpack. `Data` of a command is the node's RaftBlockState, whose first field is the height. */
function heightIn(head: Buffer): number {
  const data = bytesOfField(head, 'Data')
  // Field 1 as a varint; a change of members starts differently.
  return data?.[0] === 0x08 ? Number(readVarint(data, 1)?.value ?? 0n) : 0
}

/** The simulation writes one entry a line. */
async function highestInText(read: ReadRanges, fileBytes: number): Promise<number | null> {
  const at = Math.max(0, fileBytes - textBytes)
  const [bytes = Buffer.alloc(0)] = await read([{ at, length: fileBytes - at }])
  const lines = bytes.toString('utf8').split('\n')
  const entries = lines.map(objectOr).filter((entry) => entry !== undefined)
  if (entries.length === 0) return null
  return Math.max(0, ...entries.map(heightOfEntry))
}

function heightOfEntry(entry: Readonly<Record<string, unknown>>): number {
  const { block, height } = entry as {
    readonly block?: { readonly header?: { readonly height?: unknown } }
    readonly height?: unknown
  }
  const found = block?.header?.height ?? height
  return typeof found === 'number' ? found : 0
}
