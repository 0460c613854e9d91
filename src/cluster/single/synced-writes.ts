// A restart gives a single sequencer of `evm` the setting that keeps its blocks through a power cut.

import { Secret } from '../../base/secret.ts'
import { mergeConfig } from '../../evnode/config/config.ts'
import { syncedWritesRow } from '../../evnode/config/database.ts'
import { forSingleSequencer } from '../../evnode/config/effective.ts'
import { evmDatabase } from '../../evnode/execution.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { fileExists } from '../../host/files/swap.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { beside, forgetOld, type NewFile } from '../member/version/swap.ts'

/** Its evnode.yaml, if a restart may change it. */
export const syncedFiles = ({ spec }: Host): NewFile[] =>
  spec.db === evmDatabase ? [beside(configPath(spec))] : []

/** Makes the new file from the present one, so that the restart reverts no edit. Returns it by the path that it will get. */
export async function stageSyncedWrites(context: CommonContext, host: Host): Promise<Record<string, string>> {
  const [file] = syncedFiles(host)
  if (file === undefined) return {}
  await runOk(context, host, forgetOld([file]))
  const node = await readNodeFiles(context, host)
  const { text, diff } = mergeConfig(node.configText, forSingleSequencer(host.spec, node))
  if (diff.length === 0) return {}
  await installInOrder(context, host, [{ path: file.next, text: new Secret(text), mode: 0o600, owner: '' }])
  return { [file.live]: file.next }
}

export async function syncedWritesRows(context: CommonContext, host: Host) {
  const [file] = syncedFiles(host)
  return file !== undefined && (await fileExists(context, host, file.next)) ? [syncedWritesRow] : []
}
