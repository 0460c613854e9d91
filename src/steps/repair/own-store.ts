import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { clientMarkPath, markPath } from '../../cluster/member/missing-files.ts'
import { homeFiles } from '../../evnode/home.ts'
import { everyLabelled } from '../../host/labelled-lines.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** Notes each finished part with its run, because a complete store may also be one that nothing has touched yet. */
const throughPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/repair.through`

/** Where the member's old store may lie, by run: the first place on its own file system is used. */
const places = ({ paths, home }: NodeSpec, run: string) => [
  `${paths.evha}/old/store-${run}`,
  `${home}/evha-old/store-${run}`,
]

/** Moves the member's data aside, once in a run, and makes an empty directory for the copy. Deletes nothing. */
export const setAside = (spec: NodeSpec, run: string, user: string): Command =>
  changes(
    'set its store aside',
    sh(
      'set-store-aside.sh',
      { data: homeFiles(spec.home).data, mark: markPath(spec), user, run },
      ...places(spec, run),
    ),
  )

const ofForeignFiles = (does: 'find' | 'give', spec: NodeSpec, user: string, more: readonly string[] = []) =>
  sh('foreign-files.sh', { does, user }, homeFiles(spec.home).data, spec.raftDir, ...more)

/** Root leaves such files when it restores a backup, or runs the node by hand. */
export const findForeignFiles = (spec: NodeSpec, user: string): Command =>
  reads('look for files that the node cannot write', ofForeignFiles('find', spec, user))

export const giveFiles = (spec: NodeSpec, user: string, unreadable: readonly string[]): Command =>
  changes(`give its store and Raft directory to ${user}`, ofForeignFiles('give', spec, user, unreadable))

/** Makes room for a new file; the damaged one stays beside it. A missing one is fine. */
export const renameDamaged = (path: string, run: string): Command =>
  changes(
    'set a damaged file aside',
    script('. no-links.sh\n[ -e "$1" ] || exit 0\npin "$1"\nmv -T "$pinned" "$pinned.damaged-$2"', path, run),
  )

/**
 * Marks the store as old: its client will be ahead of it, so the node may not open it before it has the missing blocks.
 */
export const markOld = (spec: NodeSpec, run: string): Command =>
  changes(
    'note that the store needs the newest blocks',
    script(
      'mkdir -p "${1%/*}"\n: > "$3"\nprintf "%s\\n" "$2" > "$1"\nsync "$1" "${1%/*}"',
      markPath(spec),
      run,
      clientMarkPath(spec),
    ),
  )

/** The parts that a repair replaces. */
export type ReplacedPart = 'store' | 'client'
const throughLine = (what: ReplacedPart, run: string) => `through ${what} ${run}`

/** The copy is complete, so the node may open the store. */
export const unmark = (spec: NodeSpec, what: ReplacedPart, run: string): Command =>
  changes(
    'note that the copy is whole',
    script(
      'printf "%s\\n" "$1" >> "$2"\nsync "$2"\nshift 2\nrm -f "$@"\nsync "${1%/*}"',
      throughLine(what, run),
      throughPath(spec),
      markPath(spec),
      ...(what === 'client' ? [clientMarkPath(spec)] : []),
    ),
  )

/** Removes notes that only a running repair needs. */
export const forgetThrough = (spec: NodeSpec): Command =>
  changes('forget what the repair has noted', script('rm -f "$1" "$2".*', throughPath(spec), markPath(spec)))

/**
 * Prints `half` while the store is incomplete, `through WHAT RUN` for each finished part, and `kept DIR` for the
 * member's old store.
 */
export const readMark = (spec: NodeSpec, run: string): Command =>
  reads(
    'see whether its store is whole',
    script(
      `if [ -e "$1" ]; then echo half; fi
if [ -e "$2" ]; then cat "$2"; fi
[ ! -d "$3" ] || find -L "$3" -path "*/evha-old/\${4##*/}" -prune -printf 'kept %p\\n'
shift 3
for place in "$@"; do if [ -d "$place" ]; then echo "kept $place"; fi; done`,
      markPath(spec),
      throughPath(spec),
      homeFiles(spec.home).data,
      ...places(spec, run),
    ),
  )

export interface StoreMark {
  /** Why the step is not done; '' when it is. */
  readonly lacks: string
  /** '' when the member had no store. */
  readonly keptAt: string
}

/** Whether the run has finished this part. */
export function markIn(printed: string, what: ReplacedPart, run: string): StoreMark {
  const lines = printed.split('\n')
  const keptAt = everyLabelled(printed)('kept').join(', ')
  if (lines.includes('half')) return { lacks: 'the copy of the store is incomplete', keptAt }
  const isThrough = lines.includes(throughLine(what, run))
  return { lacks: isThrough ? '' : `its ${what} was not replaced yet`, keptAt }
}
