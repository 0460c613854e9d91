import { type Command, reads, script } from '../../base/command.ts'
import type { Tree } from '../files/tree.ts'
import { type DigestCache, listingBytesMax } from './manifest.ts'

/**
 * Prints `= ID` and what has changed since the list with that id: files that are new or changed, without a digest, and `- PATH` for each
 * that is gone. Tables are compared by name alone, because the database writes each of them once. A store that rested is not
 * walked at all: a table that comes or goes changes the time of its directory. Exits with 1 if the host keeps another list.
 */
export const listChanges = (tree: Tree, marks: DigestCache, since: string): Command =>
  reads(
    `list what has changed in ${tree.what}`,
    script(
      '. list-changes.sh\nlist_changes "$@"',
      tree.root,
      tree.dir,
      tree.leftOut.join(' '),
      marks.file,
      since,
    ),
    { outputBytesMax: listingBytesMax },
  )
