// A new run counts on the guard and the launcher of this evha. A way back, a repair and a resumed run ask for neither.

import { advice, cited, thenResume } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { hasOldGuard } from '../../host/guard/member-guard.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { onEach, orNull } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { runsOldLauncher } from '../single/container.ts'
import { newerOn } from './noted-release.ts'

/** Throws EvhaError 'blocked'. It leaves out the members that `check --fix` cannot update: those need a repair. */
export async function refuseOldPrograms(context: NodesContext): Promise<void> {
  const programs = await onEach(context.nodes, (host) => orNull(context, () => oldProgramOn(context, host)))
  const old = Object.entries(programs).flatMap(([name, one]) => (one === null ? [] : `the ${one} of ${name}`))
  // The run's lease refuses the hosts of a newer evha, unless the operator has confirmed the downgrade.
  if (old.length > 0 && (await newerOn(context)) === null)
    throw blocked(
      `another version of evha has installed ${old.join(', ')}`,
      advice`${cited('check', { fix: true })} updates them, and stops no node; ${thenResume}`,
    )
}

async function oldProgramOn(context: CommonContext, host: Host): Promise<'guard' | 'launcher' | null> {
  const [files, isOld] = await Promise.all([readNodeFiles(context, host), hasOldGuard(context, host)])
  if (!effectiveConfig(files).raft.enable) return null
  if (isOld) return 'guard'
  return (await runsOldLauncher(context, host, files.unit)) ? 'launcher' : null
}
