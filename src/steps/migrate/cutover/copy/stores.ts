import { hash } from 'node:crypto'
import { isTable } from '../../../../evnode/store/store.ts'
import type { Stores } from '../../../../host/listing/listed-stores.ts'
import {
  type Changes,
  difference,
  type Listed,
  type Manifest,
  type ManifestEntry,
} from '../../../../host/listing/manifest.ts'
import type { Host } from '../../../../step-kit/step.ts'

export function storesOf(source: Host, before: Readonly<Record<string, Listed>>): Stores {
  const here = before[source.spec.name]?.manifest ?? new Map<string, ManifestEntry>()
  const open = new Set<string>()
  for (const { manifest } of Object.values(before)) {
    const { toCopy, toRemove } = difference(here, manifest)
    for (const path of [...toCopy, ...toRemove]) open.add(path)
  }
  const otherFiles = [...here.keys()].filter((path) => !isTable(path)).length
  return { before, otherFiles, open, sha256: digestOf(here, ''), changes: {} }
}

/** The same stores with what has changed on one node since. */
export const withChanges = (stores: Stores, name: string, changes: Changes): Stores => ({
  ...stores,
  open: new Set([...stores.open, ...changes.keys()]),
  changes: { ...stores.changes, [name]: new Map([...(stores.changes[name] ?? []), ...changes]) },
})

/** The files of a node that may differ from the others'. */
export function openIn({ before, open, changes }: Stores, name: string): Manifest {
  const [old, changed] = [before[name]?.manifest, changes[name]]
  return new Map(
    [...open].flatMap((path) => {
      const entry = changed?.has(path) === true ? changed.get(path) : old?.get(path)
      return entry === undefined || entry === null ? [] : [[path, entry] as const]
    }),
  )
}

/** sha256 over the source's whole store: its list before the stop, and what became of the open files. */
export function sha256Of(stores: Stores, { spec: { name } }: Host): string {
  const [now, old] = [openIn(stores, name), stores.before[name]?.manifest]
  const gone = [...stores.open].filter((path) => !now.has(path) && old?.has(path) === true)
  return digestOf(now, [stores.sha256, ...gone.sort()].join('\n'))
}

function digestOf(manifest: Manifest, before: string): string {
  const lines = [...manifest].map(([path, { size, digest }]) => `${path}\t${size}\t${digest}\n`)
  return hash('sha256', `${before}\n${lines.sort().join('')}`)
}
