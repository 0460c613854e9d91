import { type Command, changes, script } from '../../base/command.ts'
import {
  beside,
  type NewFile,
  newBinary,
  newCompose,
  pathsOf,
  swapFiles,
} from '../../cluster/member/version/swap.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { RestartFacts } from './facts.ts'

export const newConfig = (spec: NodeSpec) => beside(configPath(spec))

type Facts = Partial<RestartFacts>

const newKeyFiles = ({ name }: NodeSpec, { check }: Facts) => check?.keyFiles?.[name]?.map(beside) ?? []

export const newFiles = (spec: NodeSpec, facts: Facts): readonly NewFile[] => [
  newBinary(spec),
  newConfig(spec),
  newCompose(spec),
  ...newKeyFiles(spec, facts),
]

/** Puts the new files in place, keeps the old ones beside them, and restarts. Safe to repeat. */
export const restartWithNew = (spec: NodeSpec, facts: Facts): Command =>
  swapFiles(`restart ${spec.unit}`, spec, newFiles(spec, facts), 'new', 'restart')

export const rebootWithNew = (spec: NodeSpec, facts: Facts): Command =>
  swapFiles(`stop ${spec.unit} and reboot the host`, spec, newFiles(spec, facts), 'new', 'reboot')

/** Puts the old files back and restarts the node with them. */
export const restartWithOld = (spec: NodeSpec, facts: Facts): Command =>
  swapFiles(
    `give ${spec.unit} its old files back and restart it`,
    spec,
    newFiles(spec, facts),
    'old',
    'restart',
  )

/** The old passphrase must open nothing afterwards. A swap that ended between the two files is taken back first. */
export const removeOldKey = (spec: NodeSpec, facts: Facts): Command =>
  changes(
    'remove the key and the passphrase that are not in use',
    script(
      `. no-links.sh
if [ -e "$5" ] && [ -e "$3" ]; then pin "$1"; mv -fT -- "./\${3##*/}" "$pinned"; fi
rm -f -- "$2" "$3" "$5" "$6"
sync "\${1%/*}" "\${4%/*}"`,
      ...pathsOf(newKeyFiles(spec, facts)),
    ),
  )
