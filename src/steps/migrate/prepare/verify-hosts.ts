import { environmentLacking } from '../../../cluster/member/copy-environment.ts'
import { deadManUnit } from '../../../host/dead-man/place.ts'
import { type InstalledFile, notAsInstalled } from '../../../host/files/install-file.ts'
import { guardFiles } from '../../../host/guard/member-guard.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { done, type Host, notYet, toPeers, type Verdict } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import type { FilePlan } from '../plan-files.ts'

/** Done when every host has the planned files, and systemd has loaded them. */
export async function verifyHosts(context: MigrationContext, plan: FilePlan): Promise<Verdict<null>> {
  const [lacking] = await environmentLacking(toPeers(context), plan.unit)
  if (lacking !== undefined) return notYet(`${lacking.peer.spec.name}: ${lacking.path} is not there`)
  for (const host of context.nodes) {
    const verdict = await verifyHost(context, host, plan.files[host.spec.name] ?? [])
    if (!verdict.done) return verdict
  }
  return done(null)
}

async function verifyHost(
  context: MigrationContext,
  host: Host,
  files: readonly InstalledFile[],
): Promise<Verdict<null>> {
  const { spec } = host
  const differingPath = await notAsInstalled(context, host, files)
  if (differingPath !== null)
    return notYet(`${spec.name}: ${differingPath} differs from the file that evha has prepared`)
  const unit = await unitStateOn(context, host)
  if (!unit.dropIns.includes(permitDropInPath(spec)) || unit.needsReload)
    return notYet(`${spec.name}: systemd has not read the permit's drop-in`)
  if (!unit.dropIns.includes(guardFiles(spec).dropIn))
    return notYet(`${spec.name}: systemd has not read the guard's drop-in`)
  if (host !== context.source && unit.unitFileState === 'enabled')
    return notYet(`${spec.name}: ${spec.unit} is enabled; it must stay disabled until commit`)
  const deadMan = await unitStateOn(context, host, deadManUnit(spec))
  if (deadMan.unitFileState !== 'enabled')
    return notYet(`${spec.name}: ${deadManUnit(spec)} is not enabled; a reboot would not start it`)
  return done(null)
}
