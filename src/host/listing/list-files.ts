import { type Command, changes, reads, script } from '../../base/command.ts'
import type { Tree } from '../files/tree.ts'
import { type DigestCache, listingBytesMax } from './manifest.ts'

/** How to list a tree. */
export interface Listing {
  /** Where known digests are noted; without them every file is `unread`. */
  readonly marks?: DigestCache
  /** Changes nothing on the host, so the list is not kept there. */
  readonly looksOnly?: boolean
  /** Files may vanish meanwhile: the node runs. */
  readonly running?: boolean
}

/**
 * Prints `# ID TIME`, then a line `SIZE BYTES DIGEST MTIME PATH` for each file, with tabs. It reads no content: a digest is printed if
 * it was noted before. The time is printed while the node runs.
 */
export function listFiles(tree: Tree, listing: Listing, timeoutMs = 120_000): Command {
  const argv = script('. list-files.sh\nlist_files "$@"', ...listWords(tree, listing))
  const options = { timeoutMs, outputBytesMax: listingBytesMax }
  return argv.at(-1) === 'keep'
    ? changes(`list ${tree.what}, and keep the list`, argv, options)
    : reads(`list ${tree.what}`, argv, options)
}

const listWords = (tree: Tree, { marks, looksOnly: readsOnly, running }: Listing): string[] => [
  tree.root,
  tree.dir,
  tree.leftOut.join(' '),
  marks?.file ?? '',
  marks?.scope ?? '',
  running === true ? 'running' : 'still',
  marks === undefined || readsOnly === true ? '' : 'keep',
]
