import { keeperFile } from '../../chain/da/start-height.ts'
import { installClient } from '../../evm/install/install.ts'
import { readConfig } from '../../evnode/config/config.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { isContained } from '../../host/container/contained.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder } from '../../host/files/install-file.ts'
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
  const { unit } = await readNodeFiles(context, good)
  const { spec } = host
  await installBase(context, host)
  await (isContained(spec, unit)
    ? installContainer(context, good, host, unit)
    : installBinary(context, good, host, fact(context, 'check').binarySha256))
  await installClient(context, good, host, unit)
  await copyEnvironment(copy, unit)
  await copyPassphrase(copy)
  await installFiles(context, good, host)
  const ownUnit = await unitFrom(context, good, host)
  await installInOrder(context, host, [keeperFile(spec), ownUnit])
  await guardIfPossible(context, host)
  await runOk(context, host, reloadUnits())
  if (isContained(spec, unit)) await makeContainer(context, host, ownUnit.text)
}

/** The host may have kept its evnode.yaml, and the unit must fit that one. */
export async function unitFrom(
  context: Context,
  good: Host,
  host: Host,
): Promise<InstalledFile & { readonly text: string }> {
  const { spec } = host
  // A dry run has installed no file.
  const configText = context.dryRun ? '' : await runOk(context, host, readSecretFile(configPath(spec)))
  const recipe = await recipeFrom(context, good, await readNodeFiles(context, good))
  const text = filesOf(spec, { ...recipe, da: pollingIn(readConfig(configText)) }).unit
  return { path: unitPath(spec), text, mode: unitMode(text), owner: '' }
}
