import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Manifest, ManifestEntry } from '../listing/manifest.ts'
import {
  inspectLargeFile,
  packRanges,
  putPartInPlace,
  rangesWithin,
  readLargeFile,
  unpackRanges,
} from '../transfer/large-files.ts'
import { isMostlyHole, partBytes, partOf } from '../transfer/read-parts.ts'
import { readBehind } from './read-behind.ts'
import { unlessRemoved, wasRemoved } from './removed-file.ts'
import { readPartsOn } from './store-digests.ts'
import { type Copy, isBesideChain, timeoutFor, treeOn } from './store-list.ts'
import { type CopyOptions, type Lost, type Moved, move, ownerOn, type Stream } from './store-stream.ts'

/**
 * One command moves this much of a file. If a way breaks, the others lose no more than that. The hosts still have it in memory
 * when they read it for its digests.
 */
const rangeBytes = 1024 ** 3

interface LargeCopy {
  readonly path: string
  readonly entry: ManifestEntry
  /** What each peer has, by node name. */
  readonly there: Readonly<Record<string, Manifest>>
}

type Copied = Pick<Moved, 'bytes' | 'lost'>

/** Copies one large file, unless its database removes it meanwhile. Returns the bytes that were moved to all peers. */
export async function copyLargeFile(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  file: LargeCopy,
): Promise<Copied> {
  const copied = await unlessRemoved(context, options, file.path, copyRanges(context, options, stream, file))
  if (copied === null) return { bytes: 0, lost: [] }
  // A stream that ends early looks like a broken way.
  const isCutShort = copied.lost.length > 0 && (await wasRemoved(context, options, file.path))
  return isCutShort ? { ...copied, lost: [] } : copied
}

/** Continues where an interrupted copy has come to on all of these peers. */
async function copyRanges(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  { path, entry, there }: LargeCopy,
): Promise<Copied> {
  const { from: source } = context
  const part = partOf(path, entry)
  const first = resumeOffset(path, entry, stream.to, there)
  const look = await runOk(context, source, inspectLargeFile(treeOn(options, source), path))
  const { mode, ranges } = readLargeFile(look, entry.size)
  const gently = isBesideChain(context, source, options)
  const user = ownerOn(context, options, source)
  const lost: Lost[] = []
  let [to, bytes, passed, from] = [stream.to, 0, 0, first]
  let reading: Promise<unknown> = Promise.resolve()
  if (first > 0) context.tell(`${path}: continues at ${Math.floor((100 * first) / entry.size)} %`, 'detail')
  while (from < entry.size && to.length > 0) {
    const next = Math.min(wholeParts(from + rangeBytes), entry.size)
    const within = rangesWithin(ranges, from, next)
    const size = within.reduce((sum, range) => sum + range.to - range.from, 0)
    const parts = { file: path, name: part, from: wholeParts(from), to: next }
    from = next
    if (size === 0) continue
    const timeoutMs = timeoutFor(context, size, options.source)
    const before = passed
    const moved = await move(
      context,
      { ...options, onBytes: (now) => options.onBytes(before + now) },
      { ...stream, to, ways: waysTo(stream, to), bytes: size },
      packRanges(treeOn(options, source), path, { ranges: within, gently, user }, timeoutMs),
      ({ peer }) =>
        unpackRanges(
          treeOn(options, peer),
          part,
          { ranges: within, to: next, owner: ownerOn(context, options, peer) },
          timeoutMs,
        ),
    )
    // Only now, so that no write still holds the lock of a peer when this throws.
    await reading
    passed += size
    bytes += moved.bytes
    lost.push(...moved.lost)
    to = to.filter(({ peer }) => !moved.lost.some((one) => one.peer === peer))
    if (isMostlyHole(entry)) continue
    reading = readBehind(context, options, { to, bytes: parts.to - parts.from }, (host) =>
      readPartsOn(context, host, options, host === source ? parts : { ...parts, file: part }, 'all'),
    )
  }
  await reading
  await onEach(
    to.map(({ peer }) => peer),
    (peer) => {
      const owner = ownerOn(context, options, peer)
      return runOk(context, peer, putPartInPlace(treeOn(options, peer), path, entry, { owner, mode }))
    },
  )
  return { bytes, lost }
}

/** How far all of these peers have come with a copy that was interrupted, bytes. */
export function resumeOffset(
  path: string,
  entry: ManifestEntry,
  to: Stream['to'],
  there: Readonly<Record<string, Manifest>>,
): number {
  const begun = to.map(({ peer }) => there[peer.spec.name]?.get(partOf(path, entry))?.size ?? 0)
  return Math.min(...begun, entry.size)
}

/** The end of the last part that is whole there. */
const wholeParts = (bytes: number): number => Math.floor(bytes / partBytes) * partBytes

/** The ways to the peers that are left. */
export const waysTo = ({ ways }: Stream, to: Stream['to']): Stream['ways'] =>
  ways?.filter((way) => to.some(({ peer }) => peer.spec.name === way.name)) ?? null
