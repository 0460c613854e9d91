import { type Command, changes, script } from '../../../base/command.ts'
import { putKeyBack } from '../../../host/fence/key-aside.ts'
import { allowRaft } from '../../../host/fence/permits.ts'
import { copyOver, putAway } from '../../../host/files/swap.ts'
import { restoreTried } from '../../../host/start-files/start-files.ts'
import { reloadUnits } from '../../../host/systemd/systemd.ts'
import { configPath, kept, permitDropInPath, staged, unitPath } from '../../../host/systemd/unit-files.ts'
import { fact } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { filesOf } from '../tried-files.ts'
import { storeLockDir } from './store-lock.ts'

/**
 * The commands that make the source a member after the commit, up to its start. Each is safe to repeat. So the run,
 * another workstation or the source's dead-man can continue where another one stopped, even at the same moment.
 * Wherever they stop, nothing can start the old sequencer there.
 */
export function joining(context: MigrationContext): readonly Command[] {
  const { spec } = context.source
  const from = staged(spec)
  const old = kept(spec)
  return [
    restoreTried(context, spec, filesOf.member),
    copyOver(from.config, configPath(spec), old.config),
    // From here on any node started in this home is a member, so it may have the key.
    putKeyBack(spec),
    copyOver(from.dropIn, permitDropInPath(spec), null),
    // Their settings are part of the new unit; left there they would count twice.
    ...fact(context, 'check').sourceDropIns.map((path) => putAway(path, old.unit)),
    // The unit comes last: when its staged copy is gone, all files are in place.
    copyOver(from.unit, unitPath(spec), old.unit),
    changes('bring the swap to the disk', script('sync "$1" "$2"', spec.paths.units, spec.paths.evha)),
    reloadUnits(),
    allowRaft(spec),
    // The store lock is released last: a program that then opens the store outside the unit finds the member's config, not the
    // sequencer's.
    context.ops.endOfDetached(storeLockDir(context)),
  ]
}
