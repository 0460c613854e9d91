import { removeTokensFromEdits } from '../../../cluster/keys/remove-tokens.ts'
import { helpersLeft } from '../../../cluster/member/helpers.ts'
import { removeTrials } from '../../../cluster/member/trial/smoke.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { askClient, silence } from '../../../evm/client-state.ts'
import { clientOf, executionOf } from '../../../evm/execution.ts'
import { undoMesh } from '../../../evm/mesh/mesh.ts'
import { homeFiles } from '../../../evnode/home.ts'
import { claimForCleaning, readClaim } from '../../../host/fence/claim.ts'
import { remove } from '../../../host/files/files.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { endRestoring } from '../../../host/start-files/start-files.ts'
import { onEach, orNull, runOk } from '../../../step-kit/run-command.ts'
import { done, type Host, notYet } from '../../../step-kit/step.ts'
import { endSeeding } from '../copy-data.ts'
import { removeCopies } from '../copy-signer.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { undoPreparation } from '../prepare/undo.ts'
import { keepPeerEdits } from '../prepare-again.ts'

/** After the operator's abort: removes the key copies, then drop-ins and units, then evha's own directory. */
export const tidy: MigrationStep<'tidy'> = {
  name: 'tidy',
  withoutLost: 'peers',
  plan: () => [
    'remove the copies of signer.json, the units and drop-ins that were installed, and the directory of evha',
  ],
  apply: async (context) => {
    const { source } = context
    if (!(await claimForCleaning(context))) return undefined
    await endSeeding(context)
    await removeCopies(context)
    await removeTrials(context)
    await onEach(context.peers, (peer) => keepPeerEdits(context, peer, 'removed'))
    const edits = await endRestoring(context, context.peers, 'remove')
    await onEach(context.peers, (peer) => removeTokensFromEdits(context, peer, source))
    await undoPreparation(context)
    const client = context.facts.check?.execution
    if (client !== undefined) await undoMesh(context, client)
    const removeAll = (host: Host) =>
      runOk(
        context,
        host,
        remove('remove the directory of evha', [host.spec.paths.evha, host.spec.paths.run]),
      )
    await onReachable(context, context.peers, async (peer) => {
      await removeAll(peer)
    })
    // Last, because this directory holds the claim.
    await removeAll(source)
    return edits
  },
  verify: async (context, measured) => {
    // The directory is removed last, so while it exists, other files may be left.
    const untidy: string[] = []
    const [holder = ''] = (await runOk(context, context.source, readClaim(context.source.spec))).split(' ')
    if (holder !== '' && holder !== context.run) return done({ leftBehind: [] })
    await onReachable(context, context.nodes, async (host) => {
      if (await fileExists(context, host, host.spec.paths.evha)) untidy.push(host.spec.name)
    })
    if (untidy.length > 0) return notYet(`${untidy.sort().join(', ')}: the directory of evha is still there`)
    return done({
      ...measured,
      leftBehind: [
        ...context.peers.map(
          ({ spec }) =>
            `${spec.name}: genesis.json and node_key.json below ${homeFiles(spec.home).configDir}`,
        ),
        ...(await clientsLeft(context)),
        ...(await helpersLeft(context, [context.source])),
      ],
    })
  },
}

const timeoutMs = 3_000

/**
 * What the peers' execution clients still have after an abort, one sentence each, because no node runs there that would
 * take them back. Reads only and never fails. Empty on a chain without such clients.
 */
export async function clientsLeft(context: MigrationContext): Promise<readonly string[]> {
  if (clientOf(context, context.source) === null) return []
  const told = await Promise.all(
    context.peers.map(async (peer) => {
      // A client that this run has installed is gone, and its secret too.
      const secret = clientOf(context, peer)?.jwtSecretFile ?? ''
      if ((await orNull(context, () => fileExists(context, peer, secret))) === false) return []
      return [`${peer.spec.name}: its execution client ${await left(context, peer)}`]
    }),
  )
  return told.flat()
}

async function left(context: MigrationContext, peer: Host): Promise<string> {
  const { source } = context
  const { latest } = await askClient(context, executionOf(context, peer, timeoutMs), 0)
  if (latest.kind !== 'ok') return `${silence(latest)}; evha could not see its blocks`
  const { number, hash } = latest.value
  const { asked } = await askClient(context, executionOf(context, source, timeoutMs), number)
  if (asked.kind === 'missing')
    return `is at block ${number}, ahead of the chain; the next node that starts there rolls the client back by itself`
  if (asked.kind !== 'ok')
    return `keeps its blocks up to ${number}; the client of ${source.spec.name} ${silence(asked)}, so evha did not compare them`
  return asked.value.hash === hash
    ? `keeps the chain up to block ${number}; a later run continues from there`
    : `has a different block ${number} from ${source.spec.name}: before a later run remove its data, and let it sync the chain from the beginning`
}
