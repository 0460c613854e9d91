import { removeEnvironment } from '../../../cluster/member/copy-environment.ts'
import { endWaitingContainer, removeContainer } from '../../../cluster/member/install-container.ts'
import { removeClient } from '../../../evm/install/install.ts'
import { removeDeadMan } from '../../../host/dead-man/commands.ts'
import { restorePeer } from '../../../host/files/before.ts'
import { remove } from '../../../host/files/files.ts'
import { removeGuard } from '../../../host/guard/member-guard.ts'
import { reloadUnits } from '../../../host/systemd/systemd.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import type { MigrationContext } from '../facts.ts'

/** Makes every host as it was before its preparation; safe to repeat, also on a host that had none. */
export async function undoPreparation(context: MigrationContext): Promise<void> {
  const { source } = context
  await onEach(context.peers, async (host) => {
    const { spec } = host
    await runOk(context, host, removeGuard(spec))
    await runOk(context, host, restorePeer(spec))
    await runOk(context, host, removeDeadMan(spec))
    await runOk(context, host, removeEnvironment(spec))
    await runOk(context, host, removeContainer(spec))
    if (context.facts.check?.execution !== undefined)
      await runOk(context, host, removeClient(spec, context.run))
    await runOk(context, host, reloadUnits())
  })
  await runOk(context, source, removeGuard(source.spec))
  // Without the drop-in the unit needs no permit, so removing the permit later blocks no start.
  await runOk(context, source, remove('remove the drop-in', [permitDropInPath(source.spec)]))
  await runOk(context, source, removeDeadMan(source.spec))
  await runOk(context, source, endWaitingContainer(source.spec))
  await runOk(context, source, reloadUnits())
}
