import { type Command, changes, reads, script } from '../../base/command.ts'
import { type DigestCache, listingBytesMax } from '../listing/manifest.ts'
import type { Tree } from './tree.ts'

/** How contents are read. */
export interface Reading {
  /** Where the digests are noted; without it they are only printed. */
  readonly marks?: DigestCache
  /** The node of the source runs, so a file may have vanished there, and never have come to a peer. */
  readonly running?: boolean
  /** The chain runs on this host: its node comes first on processor and disk. */
  readonly gently?: boolean
}

/** Reads the named files and prints a line for each, as `listFiles` does, with its digest. */
export function readFiles(
  tree: Tree,
  paths: readonly string[],
  reading: Reading,
  timeoutMs = 120_000,
): Command {
  const argv = script(
    '. gently.sh\n. read-files.sh\nif [ "$5" = gently ]; then gently; fi\nread_files "$@"',
    tree.root,
    reading.marks?.file ?? '',
    reading.marks?.scope ?? '',
    reading.running === true ? 'running' : 'still',
    reading.gently === true ? 'gently' : 'fast',
  )
  const options = {
    stdin: paths.map((path) => `${path}\n`).join(''),
    timeoutMs,
    outputBytesMax: listingBytesMax,
  }
  const says = `read files of ${tree.what} for their digests`
  return reading.marks === undefined
    ? reads(says, argv, options)
    : changes(`${says}, and note them`, argv, options)
}
