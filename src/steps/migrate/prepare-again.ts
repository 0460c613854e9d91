import { basename } from 'node:path'
import { reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { makeContainer } from '../../cluster/member/install-container.ts'
import { readConfig } from '../../evnode/config/config.ts'
import { fileNames } from '../../evnode/home.ts'
import { hasKeeper } from '../../evnode/unit/da-start.ts'
import { isContained } from '../../host/container/contained.ts'
import { beforeDir } from '../../host/files/before.ts'
import { digests, readDigests, readSecretFile } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder } from '../../host/files/install-file.ts'
import { fileExists } from '../../host/files/swap.ts'
import { installNodeKey } from '../../host/install-identity.ts'
import { sha256 } from '../../host/source-files.ts'
import { keepIfEdited } from '../../host/start-files/start-files.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import {
  configPath,
  genesisPath,
  nodeKeyPath,
  permitDropInPath,
  unitPath,
} from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, orNull, runOk } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import type { MigrationContext } from './facts.ts'
import { type FilePlan, isUnit, nodeKeys, planFiles, withoutKey } from './plan-files.ts'

// People and playbooks change the hosts while a run waits. The members' files follow the sequencer's, and the copied data stays.

/** Makes each member's genesis, evnode.yaml and unit again from the sequencer's present ones. Returns what it has changed. */
export async function prepareAgain(context: MigrationContext): Promise<string[]> {
  let keys = await nodeKeys(context)
  const keyless = withoutKey(context, keys)
  for (const host of keyless) {
    const path = nodeKeyPath(host.spec)
    // Full nodes know the sequencer by its node key.
    if (host === context.source || (await fileExists(context, host, path)))
      throw blocked(`${host.spec.name}: ${path} has no public key`, 'restore that file')
    await installNodeKey(context, host)
  }
  if (keyless.length > 0) keys = await nodeKeys(context)
  const plan = await planFiles(context, keys)
  return Object.values(await onEach(context.nodes, (host) => installAgain(context, host, plan))).flat()
}

async function installAgain(context: MigrationContext, host: Host, plan: FilePlan): Promise<string[]> {
  const { spec } = host
  const files = plan.files[spec.name] ?? []
  const found = readDigests(await runOk(context, host, digests(files.map(({ path }) => path))))
  const differing = files.filter(({ path, text }) => found.get(path) !== sha256(text))
  if (differing.length === 0) return []
  const last = await preparedDigests(context, host)
  const [config, unit] = [
    files.find(({ path }) => path.endsWith(fileNames.config)),
    files.find((file) => isUnit(file, spec)),
  ]
  const notes: string[] = []
  for (const file of differing) {
    const { path } = file
    const made =
      file === config
        ? last.config
        : file === unit
          ? last.unit
          : path === genesisPath(spec)
            ? fact(context, 'check').genesisSha256
            : found.get(path)
    const isEdited = found.has(path) && found.get(path) !== made
    if (
      isEdited &&
      made === sha256(file.text) &&
      (file === config || file === unit) &&
      (await isStillMember(context, host, file))
    )
      continue
    if (isEdited) await runOk(context, host, keepIfEdited(context, spec, path, []))
    await installInOrder(context, host, [file])
    if (isEdited)
      notes.push(
        `${spec.name}: evha has prepared ${path} again, and has kept the edited file beside it as *.evha-edited`,
      )
    else if (file === config || file === unit) notes.push(`${spec.name}: evha has prepared ${path} again`)
  }
  await runOk(context, host, reloadUnits())
  if (notes.length > 0 && isContained(spec, plan.unit)) await makeContainer(context, host, unit?.text ?? '')
  const text = `${sha256(config?.text ?? '')} ${sha256(unit?.text ?? '')}\n`
  await installInOrder(context, host, [{ path: preparedPath(context, spec), text, mode: 0o600, owner: '' }])
  return notes
}

/** A peer keeps the operator's edit, unless that has taken away what makes it this member. */
async function isStillMember(
  context: MigrationContext,
  host: Host,
  planned: InstalledFile,
): Promise<boolean> {
  const text = await runOk(context, host, readSecretFile(planned.path))
  if (isUnit(planned, host.spec)) return hasKeeper(text)
  const essentials = (yaml: string) => {
    const { raft, p2pListen, daNamespace, daDataNamespace, blockTimeMs, lazyMode } = readConfig(yaml)
    return JSON.stringify([raft, p2pListen, daNamespace, daDataNamespace, blockTimeMs, lazyMode])
  }
  return (await orNull(context, async () => essentials(text))) === essentials(planned.text)
}

/** This file has the digests of a member's evnode.yaml and unit once evha has prepared them again; the journal has the first ones. */
const preparedPath = ({ run }: MigrationContext, { paths }: NodeSpec) => `${paths.evha}/runs/${run}/prepared`

/** The sha256 of the member's files as evha has last made them. */
export async function preparedDigests(
  context: MigrationContext,
  host: Host,
): Promise<{ config: string; unit: string }> {
  const { name } = host.spec
  const read = script('if [ -e "$1" ]; then cat "$1"; fi', preparedPath(context, host.spec))
  const [config, unit] = (await runOk(context, host, reads('see which files evha has prepared', read))).split(
    ' ',
  )
  const first = fact(context, 'preparePeers')
  return { config: config || (first.configSha256[name] ?? ''), unit: unit ?? first.unitSha256[name] ?? '' }
}

/** Saves the operator's edits before an abort or a rollback takes a peer's unit and evnode.yaml. `replaced`: only where the peer had its own. */
export async function keepPeerEdits(
  context: MigrationContext,
  peer: Host,
  which: 'removed' | 'replaced',
): Promise<void> {
  const { spec } = peer
  if (context.facts.preparePeers === undefined || !(await fileExists(context, peer, permitDropInPath(spec))))
    return
  const { config, unit } = await preparedDigests(context, peer)
  for (const [path, made] of [
    [configPath(spec), config],
    [unitPath(spec), unit],
  ] as const) {
    const own = [
      ...readDigests(await runOk(context, peer, digests([`${beforeDir(spec)}/${basename(path)}`]))).values(),
    ]
    if (which === 'removed' || own.length > 0)
      await runOk(context, peer, keepIfEdited(context, spec, path, [made, ...own]))
  }
}
