/** Counts the queue in the files of a stopped store (node.md: Queue). */
import { objectOr } from '../json.ts'
import { queuePrefix, transactionsIn } from './queue.ts'
import { type FileRange, type Piece, type Reading, together, Unreadable } from './reading.ts'
import { databaseMark, neverCopied } from './store.ts'
import { type Entry, entriesOf, firstKeyIn, openTable, type Table, tableFile, valuesOf } from './table.ts'
import { readTableList, type TableList } from './table-list.ts'

/** The files of a database. */
export interface StoreFiles {
  ranges(ranges: readonly FileRange[]): Promise<readonly Piece[]>
  /** The first `tableHeadBytes` of those of these files that exist; there may be thousands. */
  heads(files: readonly string[]): Promise<ReadonlyMap<string, Buffer>>
}

/** What can be read while the node runs, because tables never change and their list only grows or begins again. */
export interface TableSurvey {
  readonly list: TableList
  readonly firstKeys: ReadonlyMap<number, string>
}

/** The most that one count reads. */
export const queueBytesMax = 16 * 1024 * 1024

/** New batches count up from this key; transactions that did not fit into a block get keys below it. */
const firstAdded = `${queuePrefix}8000000000000000`
/** The end of a table's queue that is searched for a sealed batch. */
const lastBlocks = 6

const listFrom = (at: number): FileRange => ({ file: databaseMark, at, length: queueBytesMax })

function listIn(piece: Piece | undefined, at: number): Buffer {
  if (!piece) throw new Unreadable(`${databaseMark} is missing`)
  if (at + piece.bytes.length < piece.size) throw new Unreadable(`${databaseMark} is too long`)
  return piece.bytes
}

const isOfStandIn = (list: Buffer) => list.toString('latin1', 0, 1) === '{'

/** Reads all that grows with the store's size. Throws when it cannot. */
export async function surveyTables(files: StoreFiles): Promise<TableSurvey | undefined> {
  const bytes = listIn((await files.ranges([listFrom(0)]))[0], 0)
  if (isOfStandIn(bytes)) return undefined
  const list = readTableList(bytes)
  return { list, firstKeys: await firstKeysOf(files, list, new Map()) }
}

async function firstKeysOf(
  files: StoreFiles,
  { levels, uncompressed }: TableList,
  known: TableSurvey['firstKeys'],
) {
  const unread = [...levels].filter(([table, level]) => level > 0 && !known.has(table))
  const firstKeys = new Map(known)
  if (unread.length === 0) return firstKeys
  const heads = await files.heads(unread.map(([table]) => tableFile(table)))
  for (const [table] of unread) {
    const head = heads.get(tableFile(table))
    if (head !== undefined) firstKeys.set(table, firstKeyIn(head, uncompressed.has(table)))
  }
  return firstKeys
}

/** How many different transactions wait in the queue. Throws Unreadable, and whatever `files` throws. */
export const countQueue = async (files: StoreFiles, survey?: TableSurvey): Promise<number> =>
  (await readQueue(files, survey)).length

/** The same transactions in base64, oldest first. */
export async function readQueue(files: StoreFiles, survey?: TableSurvey): Promise<string[]> {
  try {
    const batches = (await queuedValues(files, survey)).map(transactionsIn)
    if (batches.includes(undefined)) throw new Unreadable('an entry of the queue is not a batch')
    return [...new Set(batches.flatMap((batch) => batch ?? []).map((one) => one.toString('base64')))]
  } catch (thrown) {
    throw thrown instanceof RangeError ? new Unreadable('a file of the store is damaged') : thrown
  }
}

async function queuedValues(files: StoreFiles, survey: TableSurvey | undefined): Promise<Buffer[]> {
  const { at = 0, bytes: known } = survey?.list.last ?? {}
  const [pidFile, piece] = await files.ranges([{ file: neverCopied[0], at: 0, length: 1 }, listFrom(at)])
  // Then its newest changes are in no table.
  if (pidFile) throw new Unreadable('the store was not closed cleanly')
  const bytes = listIn(piece, at)
  if (survey !== undefined && !known?.equals(bytes.subarray(0, known.length)))
    return queuedValues(files, undefined)
  if (survey === undefined && isOfStandIn(bytes)) return queuedInText(bytes)
  const list = readTableList(bytes, survey?.list)
  const run = runner(files)
  // On a chain with traffic the table that the stop wrote says everything.
  const newest = list.flushed.slice(-1).filter((table) => list.levels.has(table))
  const entries =
    (await run(queueEntries(newest, list, false))) ??
    (await run(
      queueEntries(
        tablesWithQueue(list, await firstKeysOf(files, list, survey?.firstKeys ?? new Map())),
        list,
        true,
      ),
    ))
  const latest = new Map<string, Entry>()
  for (const entry of entries ?? [])
    if (entry.key.startsWith(queuePrefix) && entry.version > (latest.get(entry.key)?.version ?? -1n))
      latest.set(entry.key, entry)
  const waiting = [...latest.values()].filter(({ kind }) => kind !== 'deleted')
  return run(valuesOf(waiting.toSorted((one, other) => (one.key < other.key ? -1 : 1))))
}

/** The lab's stand-in has other tables; at a clean stop it lists the values of its queue. */
function queuedInText(bytes: Buffer): Buffer[] {
  const queue = objectOr(bytes.toString())?.['queue']
  if (!Array.isArray(queue)) throw new Unreadable(`${databaseMark} lists no queue`)
  return queue.map((value) => Buffer.from(String(value), 'base64'))
}

function runner(files: StoreFiles) {
  let leftBytes = queueBytesMax
  return async <T>(reading: Reading<T>): Promise<T> => {
    let step = reading.next([])
    while (!step.done) {
      for (const { length } of step.value) leftBytes -= length
      if (leftBytes < 0)
        throw new Unreadable(`it would have to read more than ${queueBytesMax / 2 ** 20} MiB`)
      step = reading.next(await files.ranges(step.value))
    }
    return step.value
  }
}

/**
 * Every table of level 0 may have any key. The tables of another level do not overlap, so only those count that begin
 * in the queue, and the last one that begins before it.
 */
function tablesWithQueue({ levels }: TableList, firstKeys: TableSurvey['firstKeys']): number[] {
  const before = new Map<number, string>()
  const tables = [...levels].map(([table, level]) => {
    const key = level === 0 ? '' : firstKeys.get(table)
    if (key === undefined) throw new Unreadable(`${tableFile(table)} is missing`)
    if (key < queuePrefix && key > (before.get(level) ?? '')) before.set(level, key)
    return { table, level, key }
  })
  // A key that is cut off may be the greatest one.
  return tables
    .filter(({ level, key }) => key.startsWith(queuePrefix) || (before.get(level) ?? '').startsWith(key))
    .map(({ table }) => table)
}

/** The entries that decide what is in the queue; null when that needs other tables than these. */
function* queueEntries(
  numbers: readonly number[],
  list: TableList,
  areAll: boolean,
): Reading<Entry[] | null> {
  const tables = yield* together(
    numbers.map((number) => openTable(number, queuePrefix, list.uncompressed.has(number))),
  )
  tables.sort((one, other) => Number(other.newestVersion - one.newestVersion))
  const ends = yield* together(tables.map((table) => sinceSealed(table, list.flushed.includes(table.number))))
  const found = ends.findIndex((entries) => entries !== null)
  if (found < 0 && !areAll) return null
  const newer = found < 0 ? tables : tables.slice(0, found)
  const entries = yield* together(newer.map((table) => entriesOf(table, table.blocks)))
  return [...entries.flat(), ...(ends[found] ?? [])]
}

/**
 * A table that was written from memory keeps every sealed batch, often megabytes. But it is the work of one process,
 * whose blocks take batches in the order of their keys. So a batch that was added and deleted in it ends the search:
 * only later batches can wait, and the one that was put back last, which has the lowest key. null without such a batch.
 */
function* sinceSealed(table: Table, isFlushed: boolean): Reading<Entry[] | null> {
  if (!isFlushed) return null
  const { blocks } = table
  const parts = blocks.length > 2 + lastBlocks ? [blocks.slice(0, 2), blocks.slice(-lastBlocks)] : [blocks]
  const [head = [], tail = head] = yield* together(parts.map((part) => entriesOf(table, part)))
  // A start may rewrite old batches, but only before it writes anything else.
  const others = head.filter(({ key }) => key < queuePrefix)
  const sealed = tail.findLast(
    ({ key, kind, version }, k) =>
      key >= firstAdded &&
      key.startsWith(queuePrefix) &&
      kind !== 'deleted' &&
      tail[k - 1]?.key === key &&
      tail[k - 1]?.kind === 'deleted' &&
      others.some((other) => other.version < version),
  )
  if (sealed === undefined) return null
  return [...head.filter(({ key }) => key < firstAdded), ...tail.filter(({ key }) => key >= sealed.key)]
}
