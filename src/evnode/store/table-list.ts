/** The list of a database's tables: a log of changes (badger v4.5.1, manifest.go). */
import { type Field, fieldsOf } from '../wire.ts'
import { crc32c, Unreadable } from './reading.ts'
import { databaseMark } from './store.ts'

export interface TableList {
  /** The level of each table, by its number. */
  readonly levels: ReadonlyMap<number, number>
  /** The tables without compression; the others have Snappy. */
  readonly uncompressed: ReadonlySet<number>
  /** The tables that were written from memory and not by a compaction, oldest first; some may be gone. */
  readonly flushed: readonly number[]
  /** The last bytes that were read and their place, by which a later reading sees that the log has only grown. */
  readonly last: { readonly at: number; readonly bytes: Buffer }
}

const magic = Buffer.from('Bdgr\0\0\0\x08', 'latin1')
const lastBytes = 64
const [noCompression, snappy] = [0, 1]

const numberIn = (fields: readonly Field[], number: number) =>
  Number(fields.find((field) => field.number === number)?.varint ?? 0n)

/** `bytes` is the whole log, or the log from `earlier.last.at` on. Throws Unreadable. */
export function readTableList(bytes: Buffer, earlier?: TableList): TableList {
  if (earlier === undefined && !bytes.subarray(0, magic.length).equals(magic))
    throw new Unreadable(`${databaseMark} has a format that evha does not know`)
  const damaged = new Unreadable(`${databaseMark} is damaged`)
  const levels = new Map(earlier?.levels)
  const uncompressed = new Set(earlier?.uncompressed)
  const flushed = [...(earlier?.flushed ?? [])]
  let at = earlier?.last.bytes.length ?? magic.length
  while (at < bytes.length) {
    const set = bytes.subarray(at + 8, at + 8 + bytes.readUInt32BE(at))
    const changes = crc32c(set) === bytes.readUInt32BE(at + 4) ? fieldsOf(set) : undefined
    if (changes === undefined) throw damaged
    for (const change of changes) {
      const fields = change.bytes && fieldsOf(change.bytes)
      if (fields === undefined) throw damaged
      const [table, level] = [numberIn(fields, 1), numberIn(fields, 3)]
      if (numberIn(fields, 2) === 1) levels.delete(table)
      else if (numberIn(fields, 4) !== 0 || numberIn(fields, 6) > snappy)
        throw new Unreadable('its tables are encrypted, or compressed with zstd')
      else {
        levels.set(table, level)
        if (numberIn(fields, 6) === noCompression) uncompressed.add(table)
      }
      // The first set lists what existed when the log was begun; a compaction also deletes.
      if (changes.length === 1 && level === 0 && (earlier !== undefined || at > magic.length))
        flushed.push(table)
    }
    at += 8 + set.length
  }
  const from = Math.max(0, at - lastBytes)
  return {
    levels,
    uncompressed,
    flushed,
    last: { at: (earlier?.last.at ?? 0) + from, bytes: bytes.subarray(from, at) },
  }
}
