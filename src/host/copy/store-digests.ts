import { doneWith, isMapped } from '../../evnode/store/store.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { hostsAt } from '../../step-kit/step.ts'
import { readFiles } from '../files/read-files.ts'
import {
  type Listed,
  type Manifest,
  type ManifestEntry,
  readManifest,
  unread,
  unreadIn,
} from '../listing/manifest.ts'
import { type FileParts, isMostlyHole, partBytes, partOf, readParts } from '../transfer/read-parts.ts'
import { PassProgress } from './pass-progress.ts'
import { unlessRemoved } from './removed-file.ts'
import {
  type Copy,
  digestCacheOf,
  isBesideChain,
  type StoreOptions,
  timeoutFor,
  treeOn,
} from './store-list.ts'

/** One command reads this much. After it evha reports progress, and its digests are noted even if the next one fails. */
const sliceBytes = 1024 ** 3
/** A bandwidth limit in the runbook counts for reading beside the chain, too: one command reads what the limit allows in this time. */
const secondsAtOnce = 10

/** A younger file may still be written to: a node needs well below a second for a table. */
const restedSeconds = 10

/** Tells whether a file is worth its digest: under a running node only if it has rested. A later change voids the digest. */
export function settledIn({ manifest, seconds }: Listed): (path: string) => boolean {
  if (seconds === 0) return (path) => manifest.has(path)
  const isDone = doneWith(manifest.keys())
  return (path) => {
    const entry = manifest.get(path)
    return (
      entry !== undefined &&
      (isDone(path) || !isMapped(path)) &&
      seconds - Number(entry.touched) >= restedSeconds
    )
  }
}

/**
 * The manifests of source and peers, with the digests that decide whether a peer already has a file. Only files of the same size are
 * read for that. Files that a peer lacks are copied in any case, and read then.
 */
export async function readDigestsToCompare(
  context: Copy,
  options: StoreOptions,
  listed: Readonly<Record<string, Listed>>,
  isSettled: (path: string) => boolean,
): Promise<Record<string, Manifest>> {
  const { from: source, to: peers } = context
  const here = listed[source.spec.name]
  const manifests = Object.fromEntries(
    hostsAt(context).map(({ spec }) => [spec.name, manifestIn(listed, spec.name)]),
  )
  if (here === undefined || context.dryRun) return manifests
  const sameSize = (path: string, { size }: ManifestEntry) => here.manifest.get(path)?.size === size
  const toRead = new Map<Host, string[]>()
  const wanted = new Set<string>()
  for (const peer of peers) {
    const own: string[] = []
    for (const [path, entry] of manifestIn(listed, peer.spec.name)) {
      if (!sameSize(path, entry) || !isSettled(path)) continue
      if (entry.digest === unread) own.push(path)
      if (here.manifest.get(path)?.digest === unread) wanted.add(path)
    }
    toRead.set(peer, own)
  }
  toRead.set(source, [...wanted])
  const bytes = [...toRead].map(([{ spec }, paths]) => bytesOf(paths, manifestIn(listed, spec.name)))
  const progress = new PassProgress(context, `comparing ${treeOn(options, source).what}`, bytes)
  const hosts = [...toRead.keys()]
  const read = await onEach(hosts, (host) => {
    const onBytes = (done: number) => progress.moved(hosts.indexOf(host), done)
    return readAndNoteDigests(context, host, options, {
      manifest: manifestIn(listed, host.spec.name),
      paths: toRead.get(host) ?? [],
      onBytes,
    })
  })
  return { ...manifests, ...read }
}

const manifestIn = (listed: Readonly<Record<string, Listed>>, name: string): Manifest =>
  listed[name]?.manifest ?? new Map()

export const bytesOf = (paths: readonly string[], manifest: Manifest): number =>
  paths.reduce((sum, path) => sum + (manifest.get(path)?.dataBytes ?? 0), 0)

interface ToRead {
  /** What is known of the host's files. */
  readonly manifest: Manifest
  readonly paths: readonly string[]
  readonly onBytes?: (bytes: number) => void
}

/** Reads these files on a host, which notes their digests, and returns the manifest with them. Files that have vanished are left out. */
export async function readAndNoteDigests(
  context: Copy,
  host: Host,
  options: StoreOptions,
  { manifest, paths, onBytes }: ToRead,
): Promise<Manifest> {
  if (paths.length === 0) return manifest
  const gently = isBesideChain(context, host, options)
  const reading = {
    marks: digestCacheOf(context, host, options),
    // A file that a peer lacks is only copied again, but a source that rests must have all of its own.
    running: host === context.from ? options.source === 'hot' : options.source !== 'still',
    gently,
  }
  if (context.dryRun) {
    await runOk(context, host, readFiles(treeOn(options, host), paths, reading))
    return manifest
  }
  const kibPerSecond = gently ? context.runbook.copy.bandwidthKiBps : undefined
  const sliceMax = Math.min(sliceBytes, (kibPerSecond ?? Number.POSITIVE_INFINITY) * 1024 * secondsAtOnce)
  const [startedMs, all] = [context.now(), new Map(manifest)]
  let done = 0
  const noteRead = async (bytes: number): Promise<void> => {
    done += bytes
    onBytes?.(done)
    if (kibPerSecond === undefined) return
    const earlyMs = (done / 1024 / kibPerSecond) * 1_000 - (context.now() - startedMs)
    if (earlyMs > 0) await context.sleep(earlyMs)
  }
  for (const slice of slicesOf(paths, manifest, sliceMax)) {
    const bytes = bytesOf(slice, manifest)
    const before = done
    const [path = ''] = slice
    const entry = manifest.get(path)
    if (bytes > sliceMax && entry !== undefined && !isMostlyHole(entry))
      for (const parts of partsOf(path, entry, sliceMax)) {
        const read = readPartsOn(context, host, options, parts, 'missing')
        if ((await unlessRemoved(context, options, path, read)) === null) break
        await noteRead(parts.to - parts.from)
      }
    const timeoutMs = timeoutFor(context, bytes, options.source)
    const said = await runOk(context, host, readFiles(treeOn(options, host), slice, reading, timeoutMs))
    for (const path of slice) all.delete(path)
    for (const [path, entry] of readManifest(said)) all.set(path, entry)
    await noteRead(Math.max(0, bytes - (done - before)))
  }
  return all
}

/** A large file in pieces of at most `bytesMax`, each made of whole parts. */
function partsOf(path: string, entry: ManifestEntry, bytesMax: number): FileParts[] {
  const step = Math.max(1, Math.floor(bytesMax / partBytes)) * partBytes
  return Array.from({ length: Math.ceil(entry.size / step) }, (_, k) => ({
    file: path,
    name: partOf(path, entry),
    from: k * step,
    to: Math.min((k + 1) * step, entry.size),
  }))
}

/** Reads parts of a large file on a host, which notes their digests. */
export async function readPartsOn(
  context: Copy,
  host: Host,
  options: StoreOptions,
  parts: FileParts,
  which: 'all' | 'missing',
): Promise<void> {
  const reading = {
    marks: digestCacheOf(context, host, options),
    gently: isBesideChain(context, host, options),
    which,
  }
  const timeoutMs = timeoutFor(context, parts.to - parts.from, options.source)
  await runOk(context, host, readParts(treeOn(options, host), parts, reading, timeoutMs))
}

/** The paths in their order, in slices of at most `bytesMax` unless one file has more. */
export function slicesOf(paths: readonly string[], manifest: Manifest, bytesMax: number): string[][] {
  const slices: string[][] = []
  let bytes = Number.POSITIVE_INFINITY
  for (const path of paths) {
    const size = manifest.get(path)?.dataBytes ?? 0
    if (bytes + size > bytesMax) {
      slices.push([])
      bytes = 0
    }
    slices.at(-1)?.push(path)
    bytes += size
  }
  return slices
}

/** The same lists with every digest: reads all files that have none. */
export async function readAllDigests(
  context: Copy,
  options: StoreOptions,
  listed: Readonly<Record<string, Listed>>,
): Promise<Record<string, Listed>> {
  const hosts = hostsAt(context).filter(({ spec }) => listed[spec.name] !== undefined)
  return onEach(hosts, async (host) => {
    const list = listed[host.spec.name] ?? { id: '', seconds: 0, manifest: new Map() }
    const paths = unreadIn(list.manifest)
    return {
      ...list,
      manifest: await readAndNoteDigests(context, host, options, { manifest: list.manifest, paths }),
    }
  })
}
