import { type Command, changes, sh } from '../../base/command.ts'
import type { Tree } from '../files/tree.ts'
import type { DigestCache, ManifestEntry } from '../listing/manifest.ts'

// The digest of a large file is made from the digests of its parts. So all cores can read at once, and a copy of hundreds of gigabytes
// is read while it grows, not once more when it is whole.

/** A file with so much data is copied and read in parts. */
export const largeFileBytes = 256 * 1024 * 1024

const partSuffix = '.evha-part'

type Version = Pick<ManifestEntry, 'size' | 'touched'>

/** Path of the growing copy of a file, and the name under which its parts are noted. Another version of the file has another one. */
export const partOf = (path: string, { size, touched }: Version): string =>
  `${path}.${touched}-${size}${partSuffix}`

export const isPart = (path: string): boolean => path.endsWith(partSuffix)

/** True for a file that is digested by its data alone, and not in parts. */
export const isMostlyHole = ({ size, dataBytes }: Pick<ManifestEntry, 'size' | 'dataBytes'>): boolean =>
  dataBytes * 2 < size

/** Some parts of a large file. */
export interface FileParts {
  /** Where it lies, below the root of the tree. */
  readonly file: string
  /** What `partOf` calls this version. */
  readonly name: string
  /** Bytes: where a part begins, and where one or the file ends. */
  readonly from: number
  readonly to: number
}

export interface ReadingParts {
  readonly marks: DigestCache
  /** The chain runs on this host: its node comes first on processor and disk. */
  readonly gently: boolean
  /** `missing`: only those that are not noted yet. */
  readonly which: 'all' | 'missing'
}

/** Reads the parts and notes their digests in `MARKS.parts`, where `readFiles` finds them. They hold within one scope, until the host reboots. */
export const readParts = (
  tree: Tree,
  { file, name, from, to }: FileParts,
  { marks, gently, which }: ReadingParts,
  timeoutMs: number,
): Command =>
  changes(
    `read a part of ${file} for its digest, and note it`,
    sh('read-parts.sh', {
      root: tree.root,
      file,
      name,
      sums: `${marks.file}.parts`,
      scope: marks.scope,
      pace: gently ? 'gently' : 'still',
      first: Math.floor(from / partBytes),
      last: Math.ceil(to / partBytes) - 1,
      which,
    }),
    { timeoutMs },
  )
/** A large file is read for its digest in parts of this size. */
export const partBytes = 64 * 1024 * 1024
