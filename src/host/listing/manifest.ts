import { EvhaError } from '../../base/errors.ts'

/** One file of a manifest: apparent size in bytes, and a digest of its content that never reads a hole. */
export interface ManifestEntry {
  readonly size: number
  /**
   * `full:` sha256 of the content, `parts:` sha256 over those of its parts where it is large, or `holes:` sha256 of GNU tar's
   * sparse form of it; `unread`: equal to nothing.
   */
  readonly digest: string
  /** Bytes on the disk: a copy moves this much. */
  readonly dataBytes: number
  /** Last change of the content in seconds since 1970, as the host wrote them. */
  readonly touched: string
}

export type Manifest = ReadonlyMap<string, ManifestEntry>

/** The digest of a file whose content was not read. */
export const unread = 'unread'

export const unreadIn = (manifest: Manifest): string[] =>
  [...manifest].filter(([, { digest }]) => digest === unread).map(([path]) => path)

/** A manifest, and the id under which the host keeps it, so that a later list holds only the changes. */
export interface Listed {
  /** '' if the host keeps none. */
  readonly id: string
  /** The host's time if its node ran, seconds since 1970; 0 at a downtime, where every file is finished. */
  readonly seconds: number
  readonly manifest: Manifest
}

/**
 * Where the host notes digests, so that no content is read twice. A digest holds while the file has the same inode, size and time.
 * For a finished file of a database that is the time of the last write, until the host reboots: a power cut may lose what never came to
 * the disk. For all others it is the time of any change, and only within one scope: a node writes through memory maps, and only the first write
 * to a page after a sync changes the time.
 */
export interface DigestCache {
  /** Absolute. */
  readonly file: string
  /** Mostly the invocation id of the source's unit: it ends with the process that could write. */
  readonly scope: string
}

/** Limit for a list. */
export const listingBytesMax = 64 * 1024 * 1024
/** More files may not fit into that: a line takes about 140 bytes. */
export const listedFilesMax = 400_000

/** Reads the output of `listFiles`. */
export function readListed(text: string): Listed {
  const end = text.indexOf('\n')
  if (end === -1) return { id: '', seconds: 0, manifest: new Map() }
  const [how, id = '', time = ''] = text.slice(0, end).split(' ')
  if (how !== '#') throw invalid(text.slice(0, end))
  return { id, seconds: Number(time), manifest: readManifest(text.slice(end + 1)) }
}

/** What has changed in a store: files as they are now, null where one is gone. */
export type Changes = ReadonlyMap<string, ManifestEntry | null>

/** Reads what `listChanges` printed, and the files that were written and read since. Of two lines for a file the later one counts. */
export function readChanges(text: string): Changes {
  const changes = new Map<string, ManifestEntry | null>()
  const [head = '', ...lines] = text.split('\n').filter(Boolean)
  if (!head.startsWith('= ')) throw invalid(head)
  for (const line of lines)
    if (line.startsWith('-\t')) changes.set(line.slice(2), null)
    else changes.set(...entryIn(line))
  return changes
}

/** Reads lines of files. An invalid line throws: two lists that were cut off at the same place must not be equal. */
export function readManifest(text: string): Manifest {
  const lines = text.split('\n').filter(Boolean)
  return new Map(lines.map(entryIn).sort(([a], [b]) => (a < b ? -1 : 1)))
}

function entryIn(line: string): [path: string, entry: ManifestEntry] {
  const [, size, bytes, digest, touched, path] =
    /^(\d+)\t(\d+)\t((?:full|holes|parts):[0-9a-f]{64}|unread)\t([\d.]+)\t(.+)$/s.exec(line) ?? []
  if (digest === undefined || touched === undefined || path === undefined) throw invalid(line)
  return [path, { size: Number(size), digest, dataBytes: Number(bytes), touched }]
}

const invalid = (line: string) =>
  new EvhaError({
    kind: 'failed',
    message: `the list of a store contains an invalid line: ${JSON.stringify(line.slice(0, 120))}`,
    changedAnything: 'no',
    retryable: true,
    hint: 'a file name in the data directory contains a newline, or the list was cut off; check the named host',
  })

/** What a copy must do to make `there` equal to `here`. */
export interface Difference {
  readonly toCopy: readonly string[]
  readonly toRemove: readonly string[]
}

export function difference(here: Manifest, there: Manifest): Difference {
  const same = (path: string, entry: ManifestEntry) => {
    const other = there.get(path)
    if (other === undefined || entry.digest === unread) return false
    return other.size === entry.size && other.digest === entry.digest
  }
  return {
    toCopy: [...here].filter(([path, entry]) => !same(path, entry)).map(([path]) => path),
    toRemove: [...there.keys()].filter((path) => !here.has(path)),
  }
}
