import { type Command, changes, reads, script } from '../../base/command.ts'
import { shellFile, withLibraries } from '../../base/shell-files.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import {
  type DaStartPlace,
  daStartDir,
  daStartFile,
  daStartVariable,
  keeperName,
} from '../../evnode/unit/da-start.ts'
import type { InstalledFile } from '../../host/files/install-file.ts'
import { lockDir } from '../../host/files/tree.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { counterOf } from './progress.ts'

// A member reads DA from the height in a file of its host. The height belongs to the store: keep-da-start.sh renews it
// while the node runs, and whoever copies a store sets it (docs/dev/decisions/0012).

export const daStartPlace = (
  spec: NodeSpec,
  { daBlockTimeMs }: Pick<NodeConfig, 'daBlockTimeMs'>,
): DaStartPlace => ({
  dir: daStartDir(spec),
  store: lockDir(spec),
  rpc: spec.rpc,
  everySeconds: Math.ceil(daBlockTimeMs / 1_000),
})

export const keeperFile = (spec: NodeSpec): InstalledFile => ({
  path: `${daStartDir(spec)}/${keeperName}`,
  text: withLibraries(shellFile(keeperName)),
  mode: 0o644,
  owner: '',
})

/** Writes one of the two files, so that also a container's user can read it. */
export const writeDaStart = (says: string, path: string, text: string): Command =>
  changes(
    says,
    script('. atomic-write.sh\numask 022\nmkdir -p "${1%/*}"\nwrite_atomic "$1" "$2"', path, text.trimEnd()),
  )

/** 0 leaves the choice to the node. */
export const setStartHeight = (spec: NodeSpec, height: number): Command =>
  writeDaStart('set the DA start height', daStartFile(daStartDir(spec)), `${daStartVariable}=${height}`)

/** The height of the host's next start; 0 without one. */
export async function keptStartHeight(context: CommonContext, host: Host): Promise<number> {
  const read = script('if [ -e "$1" ]; then cat -- "$1"; fi', daStartFile(daStartDir(host.spec)))
  return Number(/=(\d+)$/.exec(await runOk(context, host, reads('read the DA start height', read)))?.[1] ?? 0)
}

/** The last block up to `upTo` that a running node counts as included, and its DA height; 0 without one, null when the node does not answer. */
export async function lastIncluded(context: CommonContext, host: Host, upTo = Infinity) {
  const included = await counterOf(context, host, counterKeys.included)
  if (included === null) return null
  const block = Math.min(included, upTo)
  const at = block === 0 ? 0 : await counterOf(context, host, counterKeys.daHeightOf(block))
  return at === null ? null : { block, at }
}

export const includedAt = async (context: CommonContext, host: Host): Promise<number | null> =>
  (await lastIncluded(context, host))?.at ?? null

/** A working keeper is some DA blocks behind; this is an hour of Celestia's. */
export const staleHeights = 600

/** Headers and data are submitted side by side, so a later block's data may lie some DA heights lower. */
const dataAheadMax = 10

/** A start height for the store of a running member, and for every later copy of it. */
export async function startHeightFor(context: CommonContext, host: Host): Promise<number> {
  const [kept, at] = await Promise.all([keptStartHeight(context, host), includedAt(context, host)])
  return startHeightAt(kept, at)
}

export const startHeightAt = (kept: number, includedAt: number | null): number =>
  Math.max(kept, includedAt === null || includedAt === 0 ? 0 : Math.max(1, includedAt - dataAheadMax))
