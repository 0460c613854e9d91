import { executionClientOf } from '../../../evnode/execution.ts'
import { environmentFiles } from '../../../evnode/unit/environment.ts'
import { nodeCommand, passphraseFileIn } from '../../../evnode/unit/node-command.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { holdsContainer } from '../../../host/container/contained.ts'
import { containerFiles } from '../../../host/container/launcher.ts'
import { fencedFile } from '../../../host/fence/key-aside.ts'
import { inspectResources } from '../../../host/inspect.ts'
import { roomBytes } from '../../../host/resources.ts'
import {
  absent,
  copyDirs,
  copyPath,
  digestIn,
  type FileSide,
  type KeptFile,
  keepStartFiles,
  listStartFiles,
  type TrialGate,
  versionIn,
} from '../../../host/start-files/start-files.ts'
import { configPath, genesisPath, nodeKeyPath, unitPath } from '../../../host/systemd/unit-files.ts'
import { orNull, runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'
import { keyFileOf, type NextFiles, readFutureNode } from './needs.ts'

/** The start files of a host at one moment, and the copies that are missing there. */
export interface PlannedCopies {
  readonly files: readonly KeptFile[]
  readonly copies: readonly string[]
}

/**
 * The key gets no copy, because the fence moves the only one. Nor does the secret of the execution client: the client may have
 * got the new one too.
 */
export async function placesOfCopies(
  context: CommonContext,
  host: Host,
  next: NextFiles,
): Promise<Map<string, string>> {
  const { spec } = host
  const { dir, secrets } = copyDirs(spec)
  const places = new Map<string, string>()
  const keep = (place: string, ...paths: string[]) => {
    for (const path of paths) if (path.startsWith('/') && !/[|*?]/.test(path)) places.set(path, place)
  }
  // The configuration comes first, because it decides whether a node signs alone.
  keep(
    dir,
    configPath(spec),
    unitPath(spec),
    genesisPath(spec),
    nodeKeyPath(spec),
    spec.binary,
    ...Object.keys(next),
  )
  // A node whose files are unclear fails its trial, which says why.
  await orNull(context, async () => {
    const node = await readFutureNode(context, host, next)
    const command = nodeCommand(node.unit)
    keep(
      dir,
      node.state.fragmentPath,
      ...(holdsContainer(node.unit) ? [containerFiles(containerDir(spec)).compose] : []),
    )
    keep(secrets, passphraseFileIn(command), ...environmentFiles(node.unit).map(({ path }) => path))
    keep('none', keyFileOf(spec, node), executionClientOf(command)?.jwtSecretFile ?? '')
  })
  keep('none', fencedFile(spec))
  return places
}

export async function planCopies(
  context: CommonContext,
  host: Host,
  next: NextFiles = {},
): Promise<PlannedCopies> {
  const { spec } = host
  const { dir } = copyDirs(spec)
  const places = await placesOfCopies(context, host, next)
  const listing = await listStartFiles(context, host, [
    ...places.keys(),
    ...Object.values(next).filter((from) => from !== null),
  ])
  const stampOf = (path: string) => listing.live.get(path)?.stamp ?? absent
  for (const path of listing.live.keys())
    if (path.startsWith(`${unitPath(spec)}.d/`) && path.endsWith('.conf')) places.set(path, dir)
  // Two copies of the binary must not fill the disk of a running node.
  const free = (await inspectResources(context, host)).resources.free[spec.paths.evha] ?? 0
  if (free < 2 * (roomBytes + Number(stampOf(spec.binary).split(' ')[1]))) places.set(spec.binary, 'none')

  const files = [...places].map(([path, copies]): KeptFile => {
    const [now, from] = [versionIn(listing, path), next[path]]
    const then = from === null ? absent : versionIn(listing, from ?? path)
    // A file that replaces another gets its mode and owner.
    const merged = now === absent || then === absent ? then : now.replace(digestIn(now), digestIn(then))
    return { path, copies, now, next: merged, stamp: stampOf(path) }
  })
  const copies = files.flatMap((file) => {
    const kept = listing.kept.find(({ path, copies: place }) => path === file.path && place === dir)
    const copy = (side: FileSide, from: string) =>
      file.copies === 'none' ||
      file[side] === absent ||
      (kept?.[side] === file[side] && copyPath(kept, side) === copyPath(file, side))
        ? []
        : [from, stampOf(from), copyPath(file, side)]
    return [...copy('now', file.path), ...(file.next === file.now ? [] : copy('next', next[file.path] ?? ''))]
  })
  return { files, copies }
}

/** Keeps the files that evha has just written. With `works` a start may restore them; otherwise a gate only compares with them. */
export async function keepPresentFiles(
  context: CommonContext,
  host: Host,
  gate: TrialGate,
  works: readonly FileSide[] = [],
): Promise<void> {
  // A dry run has not written the files.
  const planned = context.dryRun ? { files: [], copies: [] } : await planCopies(context, host)
  await runOk(context, host, keepStartFiles(context, host.spec, { gate, works, ...planned }))
}
