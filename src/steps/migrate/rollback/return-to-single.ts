import { type Command, changes, script } from '../../../base/command.ts'
import { putBestInPlace } from '../../../cluster/single/best-store.ts'
import { permitDropIn } from '../../../evnode/unit/permit.ts'
import { putKeyBack } from '../../../host/fence/key-aside.ts'
import { removeMemberFence } from '../../../host/fence/member-fence.ts'
import { givePermit, permitDirs } from '../../../host/fence/permits.ts'
import { removeGuard } from '../../../host/guard/member-guard.ts'
import { enableUnit, reloadUnits } from '../../../host/systemd/systemd.ts'
import { configPath, kept, permitDropInPath, unitPath } from '../../../host/systemd/unit-files.ts'
import { fact } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

/**
 * The commands that make the source the single sequencer again after a rollback has taken the commit back, up to its
 * start. Each is safe to repeat, so the run and the source's dead-man may both run them, even at the same moment.
 */
export function goingAlone(context: MigrationContext): readonly Command[] {
  const { spec } = context.source
  return [
    putBestInPlace(spec),
    oldFilesBack(context),
    dropInBack(context),
    removeMemberFence(spec),
    removeGuard(spec),
    putKeyBack(spec),
    givePermit(spec, 'single', 'durable'),
    reloadUnits(),
    enableUnit(spec.unit),
  ]
}

/** Restores config, unit and drop-ins as check found them; without a cutover they are in their places already. */
function oldFilesBack(context: MigrationContext): Command {
  const { spec } = context.source
  const old = kept(spec)
  const dropIns = fact(context, 'check').sourceDropIns
  return changes(
    'put old files back',
    script(
      `. atomic-write.sh
while [ "$#" -gt 1 ]; do
  if [ -e "$1" ]; then mkdir -p "\${2%/*}"; cp -p --remove-destination "$1" "$2.evha-new"; rename_synced "$2.evha-new" "$2"; fi
  shift 2
done`,
      old.config,
      configPath(spec),
      old.unit,
      unitPath(spec),
      ...dropIns.flatMap((path) => [`${spec.paths.evha}/old/${path.split('/').at(-1)}`, path]),
    ),
  )
}

function dropInBack({ source: { spec } }: MigrationContext): Command {
  const dirs = permitDirs(spec)
  const text = permitDropIn({ mode: 'single', durableDir: dirs.durable, volatileDir: dirs.volatile })
  return changes(
    'put the drop-in for single mode in place',
    script(
      `. atomic-write.sh
mkdir -p "\${1%/*}"
printf '%s\\n' "$2" > "$1.evha-new"
chmod 0644 "$1.evha-new"
rename_synced "$1.evha-new" "$1"`,
      permitDropInPath(spec),
      text.trimEnd(),
    ),
  )
}
