import type { Changes, Listed, Manifest } from './manifest.ts'

/**
 * The stores of all nodes in the window. Most files are the same on all nodes, and evha compares them before the chain stops. After
 * that only the others count, so a long chain is not down longer than a short one.
 */
export interface Stores {
  /** By node name, with every file. */
  readonly before: Readonly<Record<string, Listed>>
  /** How many of the source's files are no tables. */
  readonly otherFiles: number
  /** Files that differed between nodes, or that have changed on one of them since. */
  readonly open: ReadonlySet<string>
  /** sha256 over the source's list before the stop. */
  readonly sha256: string
  /** What has changed since, by node name. */
  readonly changes: Readonly<Record<string, Changes>>
}

/** What the stop listed for the pass that follows it. */
export interface ListedAhead {
  readonly stores: Stores
  /** The digests that `stores` lacks of the source's files. Never rejects; null if they could not be read. */
  readonly read: Promise<Manifest | null>
}
