/** The node's databases on disk (node.md: Files and store). */

/**
 * Names in a database directory that are never copied. LOCK only has a pid; the lock itself is a flock on the
 * directory. evha-old holds what a repair has set aside on a volume.
 */
export const neverCopied = ['LOCK', 'evha-old'] as const

/** Suffix of the database's tables, which it writes once and never changes. */
export const immutableSuffix = 'sst'

export const isTable = (path: string) => path.endsWith(`.${immutableSuffix}`)

/** Fewer tables cost a window less time than the start of a node varies. */
export const manyTables = 500

/** The time to open and close a database, for each table that is not in the host's memory (node.md: Opening a store). */
export const openingMsPerTable = 0.3

/**
 * Suffix of its value logs, which are numbered. The database only appends to the newest one of a directory, and starts
 * a new one when that is full and at every opening. So all older ones are finished (badger v4.5.1, value.go `open` and
 * `write`).
 */
export const valueLogSuffix = 'vlog'

/** Matches the directory and the number of a value log. */
const valueLog = new RegExp(`^(.*/)(\\d+)\\.${valueLogSuffix}$`)

/** The highest number among the value logs, by directory. */
function newestLogs(paths: Iterable<string>): ReadonlyMap<string, number> {
  const newest = new Map<string, number>()
  for (const path of paths) {
    const [, dir, number] = valueLog.exec(path) ?? []
    if (dir !== undefined) newest.set(dir, Math.max(newest.get(dir) ?? 0, Number(number)))
  }
  return newest
}

/** Selects the files that their databases no longer change; `paths` must have all files of the directory tree. */
export function doneWith(paths: Iterable<string>): (path: string) => boolean {
  const newest = newestLogs(paths)
  return (path) => {
    if (isTable(path)) return true
    const [, dir = '', number] = valueLog.exec(path) ?? []
    return number !== undefined && Number(number) < (newest.get(dir) ?? 0)
  }
}

/** Files that a database writes through a memory map for as long as it is open, whatever their time says. */
export const isMapped = (path: string) => /(\.(mem|vlog)|\/DISCARD)$/.test(path)

/**
 * The databases in `db_path`, by the one that holds the store. The test application keeps its state in a second one,
 * which must be from the same moment (node.md: Copying a store).
 */
export function databasesOf(db: string): readonly string[] {
  return db === 'testapp' ? ['testapp', 'executor'] : [db]
}

/** A file that every database directory has. */
export const databaseMark = 'MANIFEST'

/** The database with the store among those in `data`; null when that is unclear. */
export function storeAmong(names: readonly string[]): string | null {
  const companions = names.flatMap((name) => databasesOf(name).slice(1))
  const [first, ...more] = names.filter((name) => !companions.includes(name))
  return first !== undefined && more.length === 0 ? first : null
}

export interface StorePlace {
  /** The node's home, absolute. */
  readonly home: string
  /** `db_path` of its configuration: relative to the home, or absolute. */
  readonly dbPath: string
  /** `testapp` or `evm-single`. */
  readonly db: string
}

/** Absolute directories of the databases; the first one has the lock. */
export function databaseDirs({ home, dbPath, db }: StorePlace): readonly [string, ...string[]] {
  const root = (dbPath.startsWith('/') ? dbPath : `${home}/${dbPath}`).replace(/\/+$/, '')
  const [first = db, ...rest] = databasesOf(db)
  return [`${root}/${first}`, ...rest.map((name) => `${root}/${name}`)]
}

/**
 * The directory on which the node takes its flock; a process with that flock keeps every node from opening the store.
 */
export function lockDirOf(place: StorePlace): string {
  return databaseDirs(place)[0]
}

/**
 * The highest possible height. The node refuses a rollback to it and reports its own height. Any other number could
 * really roll the store back.
 */
const beyondEveryHeight = '18446744073709551615'

/**
 * Asks a stopped store for its height, through a rollback that must fail before any write (node.md: Offline height).
 */
export function offlineHeightArgv(node: {
  readonly binary: string
  readonly home: string
}): readonly [string, ...string[]] {
  return [node.binary, 'rollback', '--home', node.home, '--height', beyondEveryHeight]
}

/** Takes a throwaway store back to its first block. The node refuses that once it has included a later one (node.md: Offline height). */
export const toFirstBlockArgv = ({ binary, home }: { readonly binary: string; readonly home: string }) =>
  [binary, 'rollback', '--home', home, '--height', '1'] as const

export const refusedAsFinal = /finalized height/

/** Removes the blocks above `height` from a stopped store, also those on DA, and takes the application's state back. */
export const rollbackArgv = (
  { binary, home }: { readonly binary: string; readonly home: string },
  height: number,
): readonly [string, ...string[]] => [
  binary,
  'rollback',
  '--home',
  home,
  '--height',
  `${height}`,
  '--sync-node',
]

export type OfflineHeight =
  | { readonly kind: 'height'; readonly height: number }
  /** Another process has the store open. */
  | { readonly kind: 'locked' }
  | { readonly kind: 'unreadable'; readonly said: string }

/** The height or the error in the node's output (node.md: Offline height). */
export function readOfflineHeight(output: string): OfflineHeight {
  const refusal = new RegExp(
    `current height (\\d+) is already less than or equal to rollback height ${beyondEveryHeight}`,
  )
  const height = Number(refusal.exec(output)?.[1] ?? Number.NaN)
  if (Number.isSafeInteger(height)) return { kind: 'height', height }
  if (output.includes('Cannot acquire directory lock')) return { kind: 'locked' }
  const last = output.trim().split('\n').at(-1) ?? ''
  // An error of the database ends with its stack.
  const said = /\.(go|s):\d+$/.test(last) ? (/^Error: (.+)$/m.exec(output)?.[1] ?? last) : last
  return { kind: 'unreadable', said: said === '' ? 'it said nothing' : said.slice(0, 300) }
}
