import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Host } from '../../step-kit/step.ts'
import { permitDropInPath, unitPath } from '../systemd/unit-files.ts'

/** A `durable` permit survives a reboot; a `volatile` one does not. */
export type Durability = 'durable' | 'volatile'
export type Mode = 'single' | 'raft'

export const permitDirs = (spec: Pick<NodeSpec, 'paths'>) => ({
  durable: `${spec.paths.evha}/permits`,
  volatile: `${spec.paths.run}/permits`,
})

/** Gives the permit and syncs the disk: from now on the unit may be started in this mode. */
export function givePermit(spec: NodeSpec, mode: Mode, lasting: Durability): Command {
  return changes(
    `give the ${lasting} permit for ${mode} mode`,
    script(`mkdir -p "$1"\n: > "$1/$2"\nsync "$1/$2" "$1"`, permitDirs(spec)[lasting], mode),
  )
}

/** The durable permit for Raft mode, and the unit enabled: from now on a reboot starts this member. */
export function allowRaft(spec: NodeSpec): Command {
  return changes(
    'give the durable Raft permit and enable the unit',
    script(
      `mkdir -p "$1"\n: > "$1/raft"\nsync "$1/raft" "$1"\nsystemctl enable "$2"
for links in "$3"/*.wants; do [ ! -d "$links" ] || sync "$links"; done`,
      permitDirs(spec).durable,
      spec.unit,
      spec.paths.units,
    ),
  )
}

/** Removes both permits of a mode and syncs the disk: from now on a start in this mode is refused. */
export function takePermit(spec: NodeSpec, mode: Mode): Command {
  const dirs = permitDirs(spec)
  return changes(
    `remove the permit for ${mode} mode`,
    script(
      `for dir in "$1" "$2"; do
  if [ -d "$dir" ]; then rm -f "$dir/$3"; sync "$dir"; fi
done`,
      dirs.durable,
      dirs.volatile,
      mode,
    ),
  )
}

/** Prints the permits that stand. */
export function listPermits(spec: NodeSpec): Command {
  const dirs = permitDirs(spec)
  return reads(
    'read the permits',
    script('. list-permits.sh\nlist_permits "$@"', dirs.durable, dirs.volatile),
  )
}

/** Appends the drop-in's section to the unit, because systemd merges sections of one name, then removes the drop-in. */
export function mergeDropIn({ spec }: Host) {
  return changes(
    'make the drop-in part of the unit',
    sh('merge-drop-in.sh', { unit: unitPath(spec), dropin: permitDropInPath(spec) }),
  )
}
