import { type Command, changes, script, sh } from '../../../base/command.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { containerFiles } from '../../../host/container/launcher.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'

/** A file of a node that a restart may change, and its new and old versions beside it. */
export interface NewFile {
  readonly live: string
  /** Installed in advance; the restart renames it over the live one. */
  readonly next: string
  /** A copy of the live one from before. */
  readonly old: string
}

export const beside = (live: string): NewFile => ({ live, next: `${live}.evha-new`, old: `${live}.evha-old` })

export const newBinary = ({ binary }: NodeSpec) => beside(binary)
/** The compose file of a node in a container, which names its image. */
export const newCompose = (spec: NodeSpec) => beside(containerFiles(containerDir(spec)).compose)

export const pathsOf = (files: readonly NewFile[]) =>
  files.flatMap(({ live, next, old }) => [live, next, old])

/** Puts the new or the old files in place. The new ones leave the old ones beside them. Safe to repeat. */
export const swapFiles = (
  says: string,
  { unit }: NodeSpec,
  all: readonly NewFile[],
  files: 'new' | 'old',
  how: 'restart' | 'reboot' | 'stay',
): Command =>
  changes(says, sh('swap-and-restart.sh', { unit, files, how }, ...pathsOf(all)), { timeoutMs: 120_000 })

/** Removes new files that were not used; prints the old files that stay. */
export const removeUnused = (files: readonly NewFile[]): Command =>
  changes(
    'take away what was staged and not used',
    script(
      `while [ "$#" -gt 0 ]; do
  rm -f -- "$2" "$3.part"
  if [ -e "$3" ]; then echo "$3"; fi
  shift 3
done`,
      ...pathsOf(files),
    ),
  )

/** Removes files of an earlier restart, which are older than the running ones and must not be taken for them. */
export const forgetOld = (files: readonly NewFile[]): Command =>
  changes(
    'take away what an earlier restart kept',
    script('while [ "$#" -gt 0 ]; do rm -f -- "$2" "$3"; shift 3; done', ...pathsOf(files)),
  )
