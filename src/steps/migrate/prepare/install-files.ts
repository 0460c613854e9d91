import { makeContainer } from '../../../cluster/member/install-container.ts'
import type { Unit } from '../../../evnode/unit/unit.ts'
import { isContained } from '../../../host/container/contained.ts'
import { deadManUnit } from '../../../host/dead-man/place.ts'
import { givePermit } from '../../../host/fence/permits.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { installGuard } from '../../../host/guard/member-guard.ts'
import { enableUnit, reloadUnits } from '../../../host/systemd/systemd.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import type { MigrationContext } from '../facts.ts'
import { type FilePlan, unitIn } from '../plan-files.ts'

/** Installs each member's config, unit and drop-in. On the source they are only staged, beside the live ones. */
export async function installMemberFiles(context: MigrationContext, plan: FilePlan): Promise<void> {
  await onEach(context.nodes, async (host) => {
    // On the source the permit comes before the drop-in that requires it, so that a restart is never refused. On a peer
    // the drop-in comes before the unit, so that no start ever succeeds.
    if (host === context.source) await runOk(context, host, givePermit(host.spec, 'single', 'durable'))
    await installInOrder(context, host, plan.files[host.spec.name] ?? [])
  })
}

/** Installs the guard, enables the unit of the dead-man switch, and creates the member's container if it has one. */
export async function installServices(context: MigrationContext, unit: Unit, plan: FilePlan): Promise<void> {
  await onEach(context.nodes, async (host) => {
    await runOk(context, host, installGuard(host.spec))
    await runOk(context, host, reloadUnits())
    await runOk(context, host, enableUnit(deadManUnit(host.spec)))
    if (isContained(host.spec, unit))
      await makeContainer(context, host, unitIn(plan.files[host.spec.name], host.spec))
  })
}
