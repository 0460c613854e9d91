import { changes, script } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { keeperFile } from '../../chain/da/start-height.ts'
import { mergeConfig, readConfig } from '../../evnode/config/config.ts'
import { effectiveConfig, forSingleSequencer } from '../../evnode/config/effective.ts'
import { asSingle } from '../../evnode/config/raft-changes.ts'
import { withoutRaftWord } from '../../evnode/unit/full-node.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { requiresPermit } from '../../evnode/unit/permit.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { permitDirs } from '../../host/fence/permits.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { fileExists, putAway } from '../../host/files/swap.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import type { NodeFiles } from '../../host/systemd/started-node.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, permitDropInPath, unitPath } from '../../host/systemd/unit-files.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
import { updateLauncher } from '../single/container.ts'
import { asInstalled, memberUnit, pollingIn } from './files-of.ts'
import { dropInFor } from './install-base.ts'
import { configFrom } from './install-files.ts'

/** What older files have taken from a member: `raft` is off, or its unit no longer asks for the `permit`. */
export type ConfigDamage = 'raft' | 'permit'

export const damageInWords: Readonly<Record<ConfigDamage, string>> = {
  raft: "its configuration is not a member's: Raft is off",
  permit: "its unit was overwritten and no longer requires evha's permit file to start",
}

export async function configDamageOf(
  context: CommonContext,
  host: Host,
  files: NodeFiles,
): Promise<ConfigDamage | null> {
  if (!effectiveConfig(files).raft.enable) return 'raft'
  const { spec } = host
  if (requiresPermit(files.unitText) || files.unitState.dropIns.includes(permitDropInPath(spec))) return null
  // A cluster that evha did not make has never had a permit.
  return (await fileExists(context, host, `${permitDirs(spec).durable}/raft`)) ? 'permit' : null
}

/**
 * Makes the member's unit from the one that it has, as the migration did, and its evnode.yaml from a good member's. The
 * replaced files go to `keptAt`. A running node is not disturbed.
 */
export async function restoreConfig(
  context: StepContext<MemberFacts>,
  { good, member }: { readonly good: Host; readonly member: Host },
  files: NodeFiles,
  keptAt: string,
): Promise<void> {
  const { spec } = member
  const own = effectiveConfig(files)
  const config = readConfig(files.configText).raft.enable
    ? null
    : await configFrom(context, good, member, own)
  await installInOrder(context, member, [keeperFile(spec)])
  const { text } = memberUnit(
    spec,
    { address: spec.address, unit: files.unit },
    pollingIn(readConfig(config ?? files.configText)),
  )
  const unit = `${asInstalled(text, spec, own)}\n${dropInFor(spec, 'raft').text}`
  await replaceFiles(context, member, files, { config, unit, keptAt })
}

/** Makes a member's unit and evnode.yaml those of a single sequencer with these P2P peers. */
export async function leaveRaft(
  context: StepContext<MemberFacts>,
  member: Host,
  files: NodeFiles,
  { peers, keptAt }: { readonly peers: readonly string[]; readonly keptAt: string },
): Promise<void> {
  const { text, moved } = memberUnit(member.spec, { address: member.spec.address, unit: files.unit })
  const isInContainer = holdsContainer(files.unit)
  if (isInContainer) await updateLauncher(context, member)
  const unit = isInContainer ? text.replace(/^ExecStart=.+$/m, `$& ${withoutRaftWord}`) : text
  const { text: config } = mergeConfig(files.configText, {
    ...moved,
    ...forSingleSequencer(member.spec, files),
    ...asSingle(peers),
  })
  await replaceFiles(context, member, files, { config, unit, keptAt })
}

/** `config` is null when evnode.yaml stays. */
async function replaceFiles(
  context: StepContext<MemberFacts>,
  member: Host,
  files: NodeFiles,
  {
    config,
    unit,
    keptAt,
  }: { readonly config: string | null; readonly unit: string; readonly keptAt: string },
): Promise<void> {
  const { spec } = member
  const keep = script(
    'to=$1\nshift\nmkdir -p "$to"\nfor file in "$@"; do [ -e "$to/${file##*/}" ] || cp -p "$file" "$to/${file##*/}"; done',
    keptAt,
    files.unitState.fragmentPath,
    configPath(spec),
  )
  await runOk(context, member, changes('keep its unit and evnode.yaml', keep))
  const owner = serviceUser(context, spec)
  await installInOrder(context, member, [
    ...(config === null ? [] : [{ path: configPath(spec), text: new Secret(config), mode: 0o600, owner }]),
    { path: unitPath(spec), text: unit, mode: unitMode(unit), owner: '' },
  ])
  // Their settings are part of the new unit; left there they would override it.
  for (const path of files.dropIns.filter((one) => one.includes(`/${spec.unit}.d/`)))
    await runOk(context, member, putAway(path, `${keptAt}/`))
  await runOk(context, member, reloadUnits())
}
