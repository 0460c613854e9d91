import { reads } from '../../base/command.ts'
import { runCommand } from '../../step-kit/run-command.ts'
import { type Copy, type StoreOptions, treeOn } from './store-list.ts'

/**
 * True if the running database has removed a large file since the list. That is no fault of the copy: the next pass finds
 * the content in other files. The database empties the file first, so its link in a snapshot stays, but is empty.
 */
export async function wasRemoved(context: Copy, options: StoreOptions, path: string): Promise<boolean> {
  if (options.source === 'still' || context.signal.aborted) return false
  const { from: source } = context
  const look = reads(`look for ${path}`, ['test', '-s', `${treeOn(options, source).root}/${path}`])
  return (await runCommand(context, source, look)).exitCode === 1
}

/** The result of work on a large file; null if it failed because the database removed that file. */
export async function unlessRemoved<T>(
  context: Copy,
  options: StoreOptions,
  path: string,
  work: Promise<T>,
): Promise<T | null> {
  try {
    return await work
  } catch (thrown) {
    // The operator needs the error of the work, not that of the inspection.
    if (await wasRemoved(context, options, path).catch(() => false)) return null
    throw thrown
  }
}
