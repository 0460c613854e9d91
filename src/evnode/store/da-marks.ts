/** A producer's DA marks, as it saves them at a clean stop (node.md: DA-included height). */
import { counterKeys } from '../rpc/rpc.ts'
import { logOfChanges } from './memtable-log.ts'

export const blockParts = ['header', 'data'] as const
export type BlockPart = (typeof blockParts)[number]

/** What a store knows of one part of its blocks on DA. */
export interface PartOnDa {
  /** The DA height of each block that is not included yet. */
  readonly marks: readonly (readonly [block: number, daHeight: number])[]
  /** The node goes on submitting above this block. Absent: the store keeps its own number. */
  readonly submitted?: number
}

export type OnDa = Readonly<Record<BlockPart, PartOnDa>>

/** The database numbers its own logs from 1, so this name is always free. */
export const marksLogName = '00000.mem'

const metadataPrefix = '/0/m/'
export const marksKeyOf = (part: BlockPart) => `cache/${part}-da-included/__snap`
export const submittedKeyOf = (part: BlockPart) =>
  part === 'header' ? counterKeys.submitted : counterKeys.submittedData

/** A memtable is full long before it has taken so many writes. */
const writesInMemtableMax = 2n ** 32n

/** A version above everything that a node writes while its newest memtable begins with `first`. */
export const versionAfter = (first: bigint): bigint => first + writesInMemtableMax

/** The log that gives a store these marks and heights when it is next opened. */
export function marksLog(onDa: OnDa, version: bigint): Buffer {
  const changes = new Map<string, Buffer>()
  for (const part of blockParts) {
    const { marks, submitted } = onDa[part]
    changes.set(metadataPrefix + marksKeyOf(part), encodeMarks(marks))
    if (submitted !== undefined) changes.set(metadataPrefix + submittedKeyOf(part), littleEndian([submitted]))
  }
  return logOfChanges(changes, version)
}

export const encodeMarks = (marks: PartOnDa['marks']): Buffer => littleEndian(marks.flat())

function littleEndian(numbers: readonly number[]): Buffer {
  const bytes = Buffer.alloc(8 * numbers.length)
  for (const [k, number] of numbers.entries()) bytes.writeBigUInt64LE(BigInt(number), 8 * k)
  return bytes
}
