import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { lockDir, type Tree } from '../files/tree.ts'
import { type DigestCache, listingBytesMax } from '../listing/manifest.ts'

/** For a command that moves the content of a store. In a container the node's user is root, so as-user.sh does not help there. */
export const withoutLinks = (argv: Command['argv']): Command['argv'] => sh('without-links.sh', {}, ...argv)

/**
 * Reads the named files of a tree as a tar stream without holes. While the chain runs a file may change during that, and tar exits
 * with 1: the next pass copies that file again. At a downtime nothing may change. A new file may get the inode of one that tar has
 * just read, and tar would make the two one file on the peer. `user` reads the files; '' for root.
 */
export function packStore(
  tree: Tree,
  paths: readonly string[],
  { user, still }: { readonly user: string; readonly still: boolean },
  timeoutMs: number,
): Command {
  return reads(
    `read ${paths.length} files of ${tree.what}`,
    withoutLinks(sh('pack-store.sh', { root: tree.root, user, pace: still ? 'still' : 'hot' })),
    { stdin: paths.map((path) => `${path}\0`).join(''), timeoutMs },
  )
}

/** Exit code of `unpackStore` when a process holds the store's lock. */
export const storeIsLocked = 75

/** What a write into the store does besides unpacking the stream. */
export interface Unpacking {
  /** Writes and owns the files; empty: root writes, and the owners are as in the stream. */
  readonly owner: string
  /** In the window: prints what has changed since a list, as `listChanges` does, then what was removed and written. */
  readonly told?: {
    readonly marks: DigestCache
    /** null when this step has just listed the changes. */
    readonly since: string | null
    /** Files to remove first, few enough for a command line. */
    readonly remove: readonly string[]
  }
  readonly timeoutMs: number
}

/** Writes a tar stream into a tree under its own lock, so that nothing can open a store meanwhile. */
export function unpackStore(tree: Tree, { owner, told, timeoutMs }: Unpacking): Command {
  return changes(
    `write files of ${tree.what}`,
    withoutLinks(
      sh(
        'unpack-store.sh',
        {
          root: tree.root,
          dir: tree.dir,
          lock: tree.lock,
          owner,
          told: told === undefined ? '' : 'told',
          out: tree.leftOut.join(' '),
          marks: told?.marks.file ?? '',
          scope: told?.marks.scope ?? '',
          since: told?.since ?? '-',
        },
        ...(told?.remove ?? []),
      ),
    ),
    { timeoutMs, outputBytesMax: listingBytesMax },
  )
}

/** Up to this many bytes of paths are given as arguments. */
const wordsBytesMax = 4_096

/** True if the paths can be given as arguments. */
export const standInCommand = (paths: readonly string[]) =>
  paths.reduce((sum, path) => sum + Buffer.byteLength(path) + 1, 0) <= wordsBytesMax

/** Removes the surplus files of a copy, under the tree's lock; a long list of names goes through stdin. */
export function dropFromStore(tree: Tree, owner: string, paths: readonly string[]): Command {
  const says = `remove ${paths.length} files the source does not have`
  const drop = (how: string, ...more: readonly string[]) =>
    withoutLinks(
      script(
        `. as-user.sh\nenter_for "$1" "$2"\ngive_dir "$3"\nlock_tree "$4"\nshift 4\nas_user ${how}`,
        ...[owner, tree.root, tree.dir, tree.lock, ...more],
      ),
    )
  // A command without stdin needs no session of its own.
  return standInCommand(paths)
    ? changes(says, drop('rm -f -- "$@"', ...paths))
    : changes(says, drop('xargs -0 -r rm -f --'), { stdin: paths.map((path) => `${path}\0`).join('') })
}

/** Turns every zero block into a hole, so that equal content has equal holes. */
export const digHoles = (tree: Tree, timeoutMs: number) =>
  changes(
    `make the files of ${tree.what} sparse`,
    script(
      'cd "$1"\nfind -L "$2" -type f -size +2048 -exec fallocate --dig-holes -- {} \\;',
      tree.root,
      tree.dir,
    ),
    { timeoutMs },
  )

/** Syncs the copied files to the disk; a node that opens the store meanwhile is not disturbed. */
export const syncStore = (tree: Tree, timeoutMs = 120_000) =>
  changes(
    `flush ${tree.what} to the disk`,
    script('. sync-store.sh\nsync_store "$1"', `${tree.root}/${tree.dir}`),
    { timeoutMs },
  )

/** Exit 0 when no process holds the store. */
export const storeIsFree = (spec: NodeSpec) =>
  reads('try the store lock', ['flock', '-n', lockDir(spec), 'true'])

/** Holds the store's lock until it is killed, at most a day, so that no other process opens the store. */
export const holdStoreLockArgv = (spec: NodeSpec): Command['argv'] => [
  'flock',
  '-n',
  lockDir(spec),
  'sleep',
  '86400',
]
