import { fenceMember } from '../../../cluster/member/namespaces.ts'
import { removeDeadMan } from '../../../host/dead-man/commands.ts'
import { readyPath } from '../../../host/fence/decision.ts'
import { mergeDropIn } from '../../../host/fence/permits.ts'
import { remove } from '../../../host/files/files.ts'
import { guardIfPossible } from '../../../host/guard/member-guard.ts'
import { copyDirs } from '../../../host/start-files/start-files.ts'
import { reloadUnits } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** Moves the permit's assertion into the unit itself, and removes what only the migration needed on this host. */
export async function makePermanent(context: MigrationContext, host: Host): Promise<void> {
  const { spec } = host
  await fenceMember(context, host)
  await guardIfPossible(context, host)
  await runOk(context, host, mergeDropIn(host))
  await runOk(context, host, removeDeadMan(spec))
  await runOk(context, host, reloadUnits())
  await runOk(context, host, removeStagedFiles(spec))
}

const removeStagedFiles = (spec: NodeSpec) =>
  remove('remove the staged files', [
    `${spec.paths.evha}/staged`,
    `${spec.paths.evha}/smoke`,
    ...Object.values(copyDirs(spec)),
    readyPath(spec, 'returned'),
  ])
