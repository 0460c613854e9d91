import { type Command, changes, reads, sh } from '../../base/command.ts'
import type { Tree } from '../files/tree.ts'
import type { ManifestEntry } from '../listing/manifest.ts'
import { partOf } from './read-parts.ts'
import { withoutLinks } from './store.ts'

// A large file is copied in ranges into a file beside its place. The length of that file says how far the copy has come, so an
// interrupted one continues there. It gets its name when it is whole.

/** Bytes of a file that are data. */
export interface Range {
  readonly from: number
  readonly to: number
}

/** A hole that is shorter is copied as zeros. */
const holeBytesMin = 1024 * 1024
/** With more ranges than this the rest counts as data. */
const rangesMax = 1_000

/**
 * Prints the mode of a file, then a line `OFFSET BYTES` for each piece of data in it. GNU tar lists them at the head of its sparse
 * form; without that list the file has no holes.
 */
export const inspectLargeFile = (tree: Tree, path: string): Command =>
  reads(`see where ${path} has data`, sh('find-data-ranges.sh', { root: tree.root, path }), {
    outputBytesMax: 1024 * 1024,
  })

/** Reads what `inspectLargeFile` printed. */
export function readLargeFile(text: string, size: number): { mode: string; ranges: readonly Range[] } {
  const [mode = '600', ...lines] = text.split('\n').filter(Boolean)
  if (lines.length === 0) return { mode, ranges: [{ from: 0, to: size }] }
  const ranges: Range[] = []
  for (const line of lines) {
    const [from = 0, bytes = 0] = line.split(' ').map(Number)
    const last = ranges.at(-1)
    if (bytes === 0) continue
    if (last !== undefined && (from - last.to < holeBytesMin || ranges.length === rangesMax))
      ranges.splice(-1, 1, { from: last.from, to: from + bytes })
    else ranges.push({ from, to: from + bytes })
  }
  return { mode, ranges }
}

/** The parts of these ranges that lie between two offsets. */
export const rangesWithin = (ranges: readonly Range[], from: number, to: number): Range[] =>
  ranges.flatMap((range) => {
    const cut = { from: Math.max(range.from, from), to: Math.min(range.to, to) }
    return cut.to > cut.from ? [cut] : []
  })

const words = (ranges: readonly Range[]) =>
  ranges.flatMap(({ from, to }) => [String(from), String(to - from)])

/** Reads ranges of a file, one after the other; `gently` where the chain runs. */
export const packRanges = (
  tree: Tree,
  path: string,
  {
    ranges,
    gently,
    user,
  }: { readonly ranges: readonly Range[]; readonly gently: boolean; readonly user: string },
  timeoutMs: number,
): Command =>
  reads(
    `read a part of ${path}`,
    withoutLinks(
      sh(
        'pack-ranges.sh',
        { root: tree.root, user, path, pace: gently ? 'gently' : 'still' },
        ...words(ranges),
      ),
    ),
    { timeoutMs },
  )

/** Writes the ranges into the growing copy, which then ends at `to`: the file may have a hole there. */
export const unpackRanges = (
  tree: Tree,
  part: string,
  { ranges, to, owner }: { readonly ranges: readonly Range[]; readonly to: number; readonly owner: string },
  timeoutMs: number,
): Command =>
  changes(
    `write a part of ${part}`,
    withoutLinks(
      sh(
        'unpack-ranges.sh',
        { root: tree.root, dir: tree.dir, lock: tree.lock, owner, part, to },
        ...words(ranges),
      ),
    ),
    { timeoutMs },
  )

/** The copy is whole: it takes the place of the file. */
export const putPartInPlace = (
  tree: Tree,
  path: string,
  entry: ManifestEntry,
  { owner, mode }: { readonly owner: string; readonly mode: string },
): Command =>
  changes(
    `put ${path} in place`,
    withoutLinks(
      sh('complete-part.sh', {
        root: tree.root,
        dir: tree.dir,
        lock: tree.lock,
        part: partOf(path, entry),
        path,
        size: entry.size,
        mode,
        owner,
        touched: entry.touched,
      }),
    ),
  )
