// How fast a member's disks fill, from what earlier checks have measured. The size of a store says nothing about that:
// a node may prune, and other files share its disk.
import { dayMs } from '../base/time-words.ts'
import type { Disk, TriedPlace } from '../host/places/places.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { ifKnown } from './measured.ts'
import type { DiskUse, NodeSnapshot } from './snapshot.ts'

/** A database swells and shrinks as it compacts, so a shorter time shows no trend. */
const spanMinMs = dayMs / 2
const spanMs = 7 * dayMs

/** A replaced member may keep its name, and has another disk. */
const keyOf = ({ address }: NodeSpec, dir: string) => `${address} ${dir}`

/** Each disk that holds blocks, with its first directory. */
const disksAmong = (places: readonly TriedPlace[]): { readonly dir: string; readonly disk: Disk }[] =>
  places
    .flatMap(({ writer, dir, disk }) => (writer === 'guard' || disk === null ? [] : [{ dir, disk }]))
    .filter(({ disk }, k, all) => all.findIndex((one) => one.disk.device === disk.device) === k)

/** From the newest sample that is a week old; else all. */
function recent(samples: DiskUse[string] | undefined, nowMs: number): DiskUse[string] {
  const past = (samples ?? []).filter(({ atMs }) => atMs <= nowMs)
  const from = past.findLastIndex(({ atMs }) => nowMs - atMs >= spanMs)
  return past.slice(Math.max(0, from))
}

/** What the next check knows. A disk that was not measured keeps its samples. */
export function diskUseAfter(nodes: readonly NodeSnapshot[], atMs: number, before?: DiskUse) {
  const now = nodes.flatMap(({ spec, places }) =>
    disksAmong(ifKnown(places) ?? []).map(({ dir, disk }) => {
      const kept = recent(before?.[keyOf(spec, dir)], atMs)
      const isDue = kept.every((sample) => atMs - sample.atMs >= spanMinMs)
      return [keyOf(spec, dir), isDue ? [...kept, { atMs, bytes: disk.usedBytes }] : kept] as const
    }),
  )
  return now.length === 0 ? before : { ...before, ...Object.fromEntries(now) }
}

export interface Growth {
  readonly dir: string
  readonly freeBytes: number
  readonly grownBytes: number
  readonly overMs: number
}

/** Of each disk that an earlier check has measured long enough ago. */
export const growthOf = (spec: NodeSpec, places: readonly TriedPlace[], atMs: number, before?: DiskUse) =>
  disksAmong(places).flatMap(({ dir, disk }): Growth[] => {
    const [first] = recent(before?.[keyOf(spec, dir)], atMs)
    if (first === undefined || atMs - first.atMs < spanMinMs) return []
    const grownBytes = disk.usedBytes - first.bytes
    return [{ dir, freeBytes: disk.freeBytes, grownBytes, overMs: atMs - first.atMs }]
  })
