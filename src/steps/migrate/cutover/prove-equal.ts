import { replayAt } from '../../../evm/client-behind.ts'
import { clientOf } from '../../../evm/execution.ts'
import { wholly } from '../../../host/copy/store-digests.ts'
import { listStores, passTimeoutMs } from '../../../host/copy/store-list.ts'
import { tryFence } from '../../../host/fence/try-fence.ts'
import { storeTree } from '../../../host/files/tree.ts'
import type { Stores } from '../../../host/listing/listed-stores.ts'
import { difference, type Listed } from '../../../host/listing/manifest.ts'
import { digHoles } from '../../../host/transfer/store.ts'
import type { ClientStands } from '../../../step/facts.ts'
import { onEach, runOk, stuck } from '../../../step/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step/step.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { handed } from './handovers.ts'
import { stillOf } from './listed-ahead.ts'
import { peersNeeded, proveClients } from './prove-clients.ts'
import { openIn, sha256Of, storesOf } from './stores.ts'
import { tryTheFence } from './try-the-fence.ts'

/** Proves that every node to be started has the same store and execution client, and that the fence holds. */
export const proveEqual: MigrationStep<'proveEqual'> = {
  name: 'proveEqual',
  plan: (context) => [
    `compare the content of every store with ${context.source.spec.name}; at least ${context.quorum} peers, or all if there are fewer, must be equal`,
    ...(clientOf(context, context.source) === null
      ? []
      : [
          `ask every execution client for the last block: if it differs from that of ${context.source.spec.name}, evha does not start the node`,
        ]),
    `try to start ${context.source.spec.unit} on ${context.source.spec.name}: systemd must refuse`,
  ],
  apply: async (context) => {
    const [refusal, stores, clients] = await Promise.all([
      refusalOf(context),
      compareStores(context),
      proveClients(context),
    ])
    if (clients === null) return { refusal, ...stores }
    const proved = withClients(stores, clients)
    const { height: last } = fact(context, 'stopSource')
    const replay = replayAt(context, { stands: clients, names: proved.equal, last })
    return { refusal, ...proved, clients, replay }
  },
  changesOnly: async (context) => {
    await runOk(context, context.source, tryFence(context.source.spec))
    if (asThePassLeftThem(context) === null) await equalise(context)
  },
  verify: (context, measured) => {
    const { refusal, equal, different, manifestSha256 } = measured ?? {}
    if (
      refusal === undefined ||
      equal === undefined ||
      different === undefined ||
      manifestSha256 === undefined
    )
      return Promise.resolve(notYet('evha has not checked the fence and the content yet'))
    const { clients, replay } = measured ?? {}
    if (equal.length >= peersNeeded(context))
      return Promise.resolve(
        done({
          equal,
          different,
          manifestSha256,
          refusal,
          ...(clients === undefined ? {} : { clients }),
          ...(replay === undefined ? {} : { replay }),
        }),
      )
    const which = Object.entries(different).map(([name, why]) => `${name}: ${why}`)
    return Promise.resolve(
      notYet(
        `only ${equal.length} of ${context.peers.length} peers have the content of ${context.source.spec.name}: ${which.join('; ')}`,
      ),
    )
  },
}

/** A node is not started if its client holds another chain, or if its store differs. */
export function withClients<T extends Pick<MigrationFacts['proveEqual'], 'equal' | 'different'>>(
  stores: T,
  clients: ClientStands,
): T {
  const different = { ...stores.different }
  for (const name of stores.equal) {
    const why = clients[name]?.why ?? 'evha did not ask its execution client'
    if (why !== '') different[name] = why
  }
  return { ...stores, different, equal: stores.equal.filter((name) => different[name] === undefined) }
}

/** The result of the try that ran beside the last pass. If this process made none, it makes one now. */
function refusalOf(context: MigrationContext): Promise<string> {
  return handed.refusal.take(context) ?? tryTheFence(context)
}

/** Which peers have the same content as the source, and what differs on the others. */
async function compareStores(
  context: MigrationContext,
): Promise<Omit<MigrationFacts['proveEqual'], 'refusal'>> {
  const { source, peers } = context
  const stores = asThePassLeftThem(context) ?? storesOf(source, await equalise(context))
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
 * The lists that the last pass made: of the source under its guard, and of each peer after it was written to. They are used
 * once, and only if all are equal; otherwise evha lists the stores again.
 */
function asThePassLeftThem(context: MigrationContext): Stores | null {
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
async function equalise(context: MigrationContext): Promise<Record<string, Listed>> {
  const options = stillOf(context)
  const all = async () => wholly(context, options, await listStores(context, context.nodes, options))
  const asis = await all()
  const here = asis[context.source.spec.name]?.manifest ?? new Map()
  const onlyHoles = context.peers.some((peer) => {
    const there = asis[peer.spec.name]?.manifest ?? new Map()
    const { toCopy, toRemove } = difference(here, there)
    return (
      toCopy.length > 0 &&
      toRemove.length === 0 &&
      toCopy.every((path) => here.get(path)?.size === there.get(path)?.size)
    )
  })
  if (!onlyHoles) return asis
  const timeoutMs = passTimeoutMs(context, options)
  await onEach(context.nodes, (host) => runOk(context, host, digHoles(storeTree(host.spec), timeoutMs)))
  return all()
}
