import { advice, cited } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { permitDirs } from '../../host/fence/permits.ts'
import { restorePeer } from '../../host/files/before.ts'
import { remove } from '../../host/files/files.ts'
import { ownDir, removeMade } from '../../host/files/made.ts'
import { fileExists } from '../../host/files/swap.ts'
import { removeGuard } from '../../host/guard/member-guard.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
import { removeEnvironment } from './copy-environment.ts'
import { removeContainer } from './install-container.ts'
import { endTrials } from './trial/trial.ts'

/** Makes every host as it was before it got a member, file by file. A host without notes was not touched. */
export async function makeBareAgain(
  context: StepContext<MemberFacts>,
  hosts: readonly Host[],
): Promise<void> {
  await onEach(hosts, async (host) => {
    const { spec } = host
    if (!(await fileExists(context, host, ownDir(spec)))) return
    await runOk(context, host, endTrials(spec))
    await runOk(context, host, removeEnvironment(spec))
    await runOk(context, host, removeContainer(spec))
    await restoreHost(context, host)
    await runOk(context, host, remove('remove the directory of evha', [spec.paths.evha, spec.paths.run]))
  })
}

/** Brings back what was there before and removes what was not. */
export async function restoreHost(context: StepContext<MemberFacts>, host: Host): Promise<void> {
  await runOk(context, host, removeGuard(host.spec))
  await runOk(context, host, restorePeer(host.spec))
  await runOk(context, host, removeMade(host.spec, serviceUser(context, host.spec)))
  await runOk(context, host, reloadUnits())
}

/** Without a majority the journal may lack what another workstation has done, so the hosts' own state counts. */
export const furtherThanJournal = (seen: string) =>
  blocked(
    `${seen}, which this journal does not know; nothing was removed`,
    advice`bring a majority of the hosts back, or type ${cited('recover')}`,
  )

/** Throws when a node has its permit, so that its store may hold blocks of the chain. */
export async function refuseStarted(context: CommonContext, hosts: readonly Host[]): Promise<void> {
  await onEach(hosts, async (host) => {
    if (await fileExists(context, host, `${permitDirs(host.spec).durable}/raft`))
      throw furtherThanJournal(`${host.spec.name} was started as a member`)
  })
}
