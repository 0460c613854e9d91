import type { Manifest } from '../listing/manifest.ts'
import { largeFileBytes } from '../transfer/read-parts.ts'
import { copyLargeFile, resumeOffset, waysTo } from './large-file.ts'
import { readBehind } from './read-behind.ts'
import { bytesOf, readAndNoteDigests, slicesOf } from './store-digests.ts'
import type { Copy } from './store-list.ts'
import { type CopyOptions, copyFiles, type Lost, type Stream } from './store-stream.ts'

/** This much is copied before it is read. Both hosts still have it in memory then, so no disk reads it twice. */
const pieceBytes = 1024 ** 3

export interface StoreListings {
  /** What source and peers have, by node name. */
  readonly manifests: Readonly<Record<string, Manifest>>
  /** True for a file that is finished. */
  readonly isSettled: (path: string) => boolean
}

export interface PiecesMoved {
  readonly bytes: number
  readonly lost: readonly Lost[]
  /** When the last piece had arrived, before it was read. */
  readonly copiedAtMs: number
}

/**
 * Copies the files of a stream piece by piece. While one piece is on its way, source and peers read the one before, and the peers
 * bring it to the disk. The digests are noted, so the next pass and the window need not read these files.
 */
export async function copyPieces(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  listings: StoreListings,
): Promise<PiecesMoved> {
  const sourceManifest = listings.manifests[context.from.spec.name] ?? new Map()
  const lost: Lost[] = []
  let [to, bytes, bytesDone] = [stream.to, 0, 0]
  let readingLastPiece: Promise<unknown> = Promise.resolve()
  for (const paths of splitIntoPieces(stream.paths, sourceManifest, listings.isSettled)) {
    if (to.length === 0) break
    const piece = { ...stream, paths, to, ways: waysTo(stream, to), bytes: bytesOf(paths, sourceManifest) }
    const bytesBeforePiece = bytesDone
    const pieceOptions = { ...options, onBytes: (now: number) => options.onBytes(bytesBeforePiece + now) }
    const [path = ''] = paths
    const entry = sourceManifest.get(path)
    const isLarge =
      entry !== undefined && !context.dryRun && isLargeFile(path, sourceManifest, listings.isSettled)
    const [moved] = await Promise.all([
      isLarge
        ? copyLargeFile(context, pieceOptions, piece, { path, entry, there: listings.manifests })
        : copyFiles(context, pieceOptions, piece),
      readingLastPiece,
    ])
    bytesDone += piece.bytes - bytesAlreadyOnPeers(piece, sourceManifest, listings)
    bytes += moved.bytes
    lost.push(...moved.lost)
    to = to.filter(({ peer }) => !moved.lost.some((one) => one.peer === peer))
    // The window reads the source's files that are not finished yet, so a plan names them, too.
    const settled = context.dryRun ? paths : paths.filter(listings.isSettled)
    readingLastPiece = readBehind(context, options, { ...piece, to }, (host) =>
      readAndNoteDigests(context, host, options, {
        manifest: sourceManifest,
        paths: host === context.from ? settled : paths,
      }),
    )
  }
  const copiedAtMs = context.now()
  await readingLastPiece
  return { bytes, lost, copiedAtMs }
}

/** How much of a stream's large files all its peers already have, bytes: that is not sent again. */
export const bytesAlreadyOnPeers = (
  { paths, to }: Stream,
  sourceManifest: Manifest,
  { manifests, isSettled }: StoreListings,
): number =>
  paths.reduce((sum, path) => {
    const entry = sourceManifest.get(path)
    if (entry === undefined || !isLargeFile(path, sourceManifest, isSettled)) return sum
    return sum + Math.min(resumeOffset(path, entry, to, manifests), entry.dataBytes)
  }, 0)

const isLargeFile = (path: string, sourceManifest: Manifest, isSettled: StoreListings['isSettled']) =>
  (sourceManifest.get(path)?.dataBytes ?? 0) >= largeFileBytes && isSettled(path)

/** Each large file is a piece of its own; the others share pieces. */
function splitIntoPieces(
  paths: readonly string[],
  sourceManifest: Manifest,
  isSettled: StoreListings['isSettled'],
): string[][] {
  const isLarge = (path: string) => isLargeFile(path, sourceManifest, isSettled)
  const small = paths.filter((path) => !isLarge(path))
  return [...slicesOf(small, sourceManifest, pieceBytes), ...paths.filter(isLarge).map((path) => [path])]
}
