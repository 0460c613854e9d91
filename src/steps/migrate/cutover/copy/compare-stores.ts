import { readAllDigests } from '../../../../host/copy/store-digests.ts'
import { listStores, passTimeoutMs } from '../../../../host/copy/store-list.ts'
import { storeTree } from '../../../../host/files/tree.ts'
import type { Stores } from '../../../../host/listing/listed-stores.ts'
import { difference, type Listed } from '../../../../host/listing/manifest.ts'
import { digHoles } from '../../../../host/transfer/store.ts'
import { onEach, runOk, stuck } from '../../../../step-kit/run-command.ts'
import type { Host } from '../../../../step-kit/step.ts'
import { toPeers } from '../../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../../facts.ts'
import { handed } from '../handovers.ts'
import { stoppedStoreOptions } from './listed-ahead.ts'
import { openIn, sha256Of, storesOf } from './stores.ts'

/** Which peers have the same content as the source, and what differs on the others. */
export async function compareStores(
  context: MigrationContext,
): Promise<Omit<MigrationFacts['proveEqual'], 'refusal'>> {
  const { source, peers } = context
  const stores = takeEqualListings(context) ?? storesOf(source, await listWithEqualHoles(context))
  const here = openIn(stores, source.spec.name)
  if (here.size + (stores.before[source.spec.name]?.manifest.size ?? 0) === 0)
    throw stuck(`${source.spec.name}: its store is empty, so evha cannot compare it`)
  const different: Record<string, string> = {}
  for (const { spec } of peers) {
    const { toCopy, toRemove } = difference(here, openIn(stores, spec.name))
    const first = toCopy[0] ?? toRemove[0]
    if (first !== undefined)
      different[spec.name] = `${toCopy.length + toRemove.length} files differ, the first is ${first}`
  }
  const equal = peers.map((peer) => peer.spec.name).filter((name) => different[name] === undefined)
  return { equal, different, manifestSha256: sha256Of(stores, source) }
}

/**
 * The lists that the last pass made: of the source under its lock, and of each peer after it was written to. They are used
 * once, and only if all are equal; otherwise evha lists the stores again.
 */
export function takeEqualListings(context: MigrationContext): Stores | null {
  const stores = handed.stores.take(context)
  if (stores === undefined) return null
  const here = openIn(stores, context.source.spec.name)
  const isEqual = ({ spec }: Host) => {
    if (stores.changes[spec.name] === undefined) return false
    const { toCopy, toRemove } = difference(here, openIn(stores, spec.name))
    return toCopy.length + toRemove.length === 0
  }
  return here.size > 0 && context.peers.every(isEqual) ? stores : null
}

/** Manifests of all nodes. If they differ only in the holes of files, evha makes the holes equal first. */
export async function listWithEqualHoles(context: MigrationContext): Promise<Record<string, Listed>> {
  const options = stoppedStoreOptions(context)
  const all = async () =>
    readAllDigests(toPeers(context), options, await listStores(toPeers(context), context.nodes, options))
  const listed = await all()
  const here = listed[context.source.spec.name]?.manifest ?? new Map()
  const onlyHoles = context.peers.some((peer) => {
    const there = listed[peer.spec.name]?.manifest ?? new Map()
    const { toCopy, toRemove } = difference(here, there)
    return (
      toCopy.length > 0 &&
      toRemove.length === 0 &&
      toCopy.every((path) => here.get(path)?.size === there.get(path)?.size)
    )
  })
  if (!onlyHoles) return listed
  const timeoutMs = passTimeoutMs(toPeers(context), options)
  await onEach(context.nodes, (host) => runOk(context, host, digHoles(storeTree(host.spec), timeoutMs)))
  return all()
}
