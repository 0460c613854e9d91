// Reading all names of a large store takes the sequencer's host 15 ms for each 10,000. The copy does not wait for that:
// it begins with the files that the database is likely to have written. The whole list decides whether that was all.
import { manyTables, nextFiles } from '../../evnode/store.ts'
import { must } from '../ask.ts'
import { lookAtFiles } from '../host/list-files.ts'
import { type Changes, type Manifest, readManifest, unreadIn } from '../host/manifest.ts'
import { standInCommand } from '../host/store.ts'
import { storeTree } from '../host/tree.ts'
import type { StepContext } from '../step.ts'

/** The files that the node still wrote before its stop, and the next ones. Empty if the whole list is as quick. */
export function likelyPaths(before: Manifest): readonly string[] {
  if (before.size < manyTables) return []
  const paths = [...unreadIn(before), ...nextFiles([...before.keys()])]
  return standInCommand(paths) ? paths : []
}

/** What became of these files on the source. */
export async function likelyChanges(context: StepContext, paths: readonly string[]): Promise<Changes> {
  const { source } = context
  const found = readManifest(await must(context, source, lookAtFiles(storeTree(source.spec), paths)))
  return new Map(paths.map((path) => [path, found.get(path) ?? null]))
}

/** True if the likely changes have each real one: a file that is there as there, and one that is gone as gone. */
export const wereAll = (likely: Changes, whole: Changes): boolean =>
  [...whole].every(([path, entry]) => likely.has(path) && (likely.get(path) === null) === (entry === null))
