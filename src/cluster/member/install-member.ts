import { keeperFile } from '../../chain/da/start-height.ts'
import { installClient } from '../../evm/install/install.ts'
import { readConfig } from '../../evnode/config/config.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { isContained } from '../../host/container/contained.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { guardIfPossible } from '../../host/guard/member-guard.ts'
import { installBinary } from '../../host/install-identity.ts'
import type { MemberFacts } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, unitPath } from '../../host/systemd/unit-files.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { fact } from '../../step-kit/step.ts'
import { copyEnvironment, copyPassphrase } from './copy-environment.ts'
import { filesOf, pollingIn } from './files-of.ts'
import { installBase } from './install-base.ts'
import { installContainer, makeContainer } from './install-container.ts'
import { installFiles, recipeFrom } from './install-files.ts'

type Context = StepContext<MemberFacts>

/**
 * Installs everything of a member on a bare host except its store and its Raft directory, as a good member has it. The
 * permit's drop-in comes first, so that nothing can start the node before it gets a permit.
 */
export async function installMember(context: Context, good: Host, host: Host): Promise<void> {
  const copy = { ...context, from: good, to: [host] }
  const files = await readNodeFiles(context, good)
  const { unit } = files
  const { spec } = host
  await installBase(context, host)
  await (isContained(spec, unit)
    ? installContainer(context, good, host, unit)
    : installBinary(context, good, host, fact(context, 'check').binarySha256))
  await installClient(context, good, host, unit)
  await copyEnvironment(copy, unit)
  await copyPassphrase(copy)
  await installFiles(context, good, host)
  // A dry run has installed no file.
  const configText = context.dryRun ? '' : await runOk(context, host, readSecretFile(configPath(spec)))
  // The host may have kept its evnode.yaml, and the unit must fit that one.
  const da = pollingIn(readConfig(configText))
  const text = filesOf(spec, { ...(await recipeFrom(context, good, files)), da }).unit
  await installInOrder(context, host, [
    keeperFile(spec),
    { path: unitPath(spec), text, mode: unitMode(text), owner: '' },
  ])
  await guardIfPossible(context, host)
  await runOk(context, host, reloadUnits())
  if (isContained(spec, unit)) await makeContainer(context, host, text)
}
