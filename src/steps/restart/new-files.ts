import { type Command, changes, script, sh } from '../../base/command.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { RestartFacts } from './facts.ts'

/** A file of a node that a restart may change, and its new and old versions beside it. */
export interface NewFile {
  readonly live: string
  /** Laid in advance; the restart renames it over the live one. */
  readonly next: string
  /** A copy of the live one from before. */
  readonly old: string
}

export const beside = (live: string): NewFile => ({ live, next: `${live}.evha-new`, old: `${live}.evha-old` })

export const newBinary = ({ binary }: NodeSpec) => beside(binary)
export const newConfig = (spec: NodeSpec) => beside(configPath(spec))
/** The compose file of a node in a container, which names its image. */
export const newCompose = (spec: NodeSpec) => beside(containerFiles(containerDir(spec)).compose)

type Facts = Partial<RestartFacts>

const newKeyFiles = ({ name }: NodeSpec, { check }: Facts) => check?.keyFiles?.[name]?.map(beside) ?? []

export const newFiles = (spec: NodeSpec, facts: Facts): readonly NewFile[] => [
  newBinary(spec),
  newConfig(spec),
  newCompose(spec),
  ...newKeyFiles(spec, facts),
]

const words = (files: readonly NewFile[]) => files.flatMap(({ live, next, old }) => [live, next, old])

const swapAndRestart = (
  says: string,
  spec: NodeSpec,
  facts: Facts,
  files: 'new' | 'old',
  how: 'restart' | 'reboot',
): Command =>
  changes(says, sh('swap-and-restart.sh', { unit: spec.unit, files, how }, ...words(newFiles(spec, facts))), {
    timeoutMs: 120_000,
  })

/** Puts the new files in place, keeps the old ones beside them, and restarts. Safe to repeat. */
export const restartWithNew = (spec: NodeSpec, facts: Facts): Command =>
  swapAndRestart(`restart ${spec.unit}`, spec, facts, 'new', 'restart')

export const rebootWithNew = (spec: NodeSpec, facts: Facts): Command =>
  swapAndRestart(`stop ${spec.unit} and reboot the host`, spec, facts, 'new', 'reboot')

/** Puts the old files back and restarts the node with them. */
export const restartWithOld = (spec: NodeSpec, facts: Facts): Command =>
  swapAndRestart(`give ${spec.unit} its old files back and restart it`, spec, facts, 'old', 'restart')

/** The old passphrase must open nothing afterwards. A swap that ended between the two files is taken back first. */
export const removeOldKey = (spec: NodeSpec, facts: Facts): Command =>
  changes(
    'remove the key and the passphrase that are not in use',
    script(
      `. no-links.sh
if [ -e "$5" ] && [ -e "$3" ]; then pin "$1"; mv -fT -- "./\${3##*/}" "$pinned"; fi
rm -f -- "$2" "$3" "$5" "$6"
sync "\${1%/*}" "\${4%/*}"`,
      ...words(newKeyFiles(spec, facts)),
    ),
  )

/** Removes new files that were not used; prints the old files that stay. */
export const removeUnused = (spec: NodeSpec, facts: Facts): Command =>
  changes(
    'take away what was staged and not used',
    script(
      `while [ "$#" -gt 0 ]; do
  rm -f -- "$2" "$3.part"
  if [ -e "$3" ]; then echo "$3"; fi
  shift 3
done`,
      ...words(newFiles(spec, facts)),
    ),
  )

/** Removes files of an earlier restart, which are older than the running ones and must not be taken for them. */
export const forgetOld = (spec: NodeSpec, facts: Facts): Command =>
  changes(
    'take away what an earlier restart kept',
    script('while [ "$#" -gt 0 ]; do rm -f -- "$2" "$3"; shift 3; done', ...words(newFiles(spec, facts))),
  )
