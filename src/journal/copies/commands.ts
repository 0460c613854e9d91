import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { FirstLines } from '../first-lines.ts'
import { lineHash } from '../line.ts'
import { journalName } from '../read-journal.ts'

/** The runbook from the beginning of the run, beside each copy of its journal. */
const runbookName = 'runbook.yaml'

/** Exit code of an append when the copy has other content than expected. */
export const notThatCopy = 3

/** A copy grows by a few lines a second at most; the run does not wait for a slower host. */
const appendTimeoutMs = 5_000
const installTimeoutMs = 30_000
/** No run of evha ever writes a larger journal. */
const copyBytesMax = 64 * 1024 * 1024

const bytesOf = (lines: readonly string[]) => lines.map((line) => `${line}\n`).join('')

/** Up to this size the lines are part of the command, which saves a program on the host and cannot be cut off. */
const wordBytesMax = 8 * 1024

const asWord = 'printf %s "$3" >>"$file"\nsync "$file"'
/** The size is checked, because a stream may be cut off. */
const onStdin = 'cat >>"$file"\nsync "$file"\n[ "$(stat -c %s "$file")" = "$3" ]'

/**
 * Appends lines to the copy in `dir` and syncs it. Exit 3, without a change, unless the copy is exactly `before`, by
 * its digest.
 */
export function appendToCopy(dir: string, before: FirstLines, lines: readonly string[]): Command {
  const more = bytesOf(lines)
  const bytes = Buffer.byteLength(more)
  const isWord = bytes <= wordBytesMax
  return changes(
    'keep the journal',
    script(
      `file=$1
[ -e "$file" ] || exit ${notThatCopy}
exec 9>"$file.lock"
flock -w 3 9
sum=$(sha256sum <"$file")
[ "\${sum%% *}" = "$2" ] || exit ${notThatCopy}
${isWord ? asWord : onStdin}`,
      `${dir}/${journalName}`,
      before.digest,
      isWord ? more : String(before.bytes + bytes),
    ),
    { ...(isWord ? {} : { stdin: more }), timeoutMs: appendTimeoutMs, often: true },
  )
}

/**
 * Writes journal and runbook as a whole into `dir`. An older journal stays beside it unless the new one begins with all
 * of it.
 */
export function installCopy(dir: string, lines: readonly string[], runbookText: string): Command {
  const journal = bytesOf(lines)
  return changes(
    'install the journal',
    sh('install-journal-copy.sh', {
      dir,
      file: `${dir}/${journalName}`,
      runbook: `${dir}/${runbookName}`,
      runbookBytes: Buffer.byteLength(runbookText),
      digest: lineHash(journal),
    }),
    { stdin: `${runbookText}${journal}`, timeoutMs: installTimeoutMs },
  )
}

/** Prints the copy in `dir`, or nothing if absent. */
export const readCopy = (dir: string): Command =>
  reads(
    'read the copy of the journal',
    script(`if [ -e "$1/${journalName}" ]; then cat "$1/${journalName}"; fi`, dir),
    { outputBytesMax: copyBytesMax },
  )

export const readCopiedRunbook = (dir: string): Command =>
  reads('read the runbook of the run', ['cat', '--', `${dir}/${runbookName}`])

/** Prints the name of each run in `runs` that has a copy. */
export const listCopies = (runs: string): Command =>
  reads(
    'list the runs that are kept here',
    script(
      `for journal in "$1"/*/${journalName}; do
  if [ -e "$journal" ]; then journal=\${journal%/*}; echo "\${journal##*/}"; fi
done`,
      runs,
    ),
  )
