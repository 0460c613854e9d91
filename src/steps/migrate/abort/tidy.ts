import { helpersLeft } from '../../../cluster/member/helpers.ts'
import { removeTrials } from '../../../cluster/member/trial/smoke.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { undoMesh } from '../../../evm/mesh/mesh.ts'
import { homeFiles } from '../../../evnode/home.ts'
import { mayClean, readClaim } from '../../../host/fence/claim.ts'
import { remove } from '../../../host/files/files.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { runOk } from '../../../step/run-command.ts'
import { done, type Host, notYet } from '../../../step/step.ts'
import { endSeeding } from '../copy-data.ts'
import { removeCopies } from '../copy-signer.ts'
import type { MigrationStep } from '../facts.ts'
import { bringBack } from '../prepare-peers.ts'
import { clientsLeft } from './clients-left.ts'

/** After the operator's abort: removes the key copies, then drop-ins and units, then evha's own directory. */
export const tidy: MigrationStep<'tidy'> = {
  name: 'tidy',
  withoutLost: 'peers',
  plan: () => [
    'remove the copies of signer.json, the units and drop-ins that were installed, and the directory of evha',
  ],
  apply: async (context) => {
    const { source } = context
    if (!(await mayClean(context))) return undefined
    await endSeeding(context)
    await removeCopies(context)
    await removeTrials(context)
    await bringBack(context)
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
    return undefined
  },
  verify: async (context) => {
    // The directory is removed last, so while it exists, other files may be left.
    const untidy: string[] = []
    const [holder = ''] = (await runOk(context, context.source, readClaim(context.source.spec))).split(' ')
    if (holder !== '' && holder !== context.run) return done({ leftBehind: [] })
    await onReachable(context, context.nodes, async (host) => {
      if (await fileExists(context, host, host.spec.paths.evha)) untidy.push(host.spec.name)
    })
    if (untidy.length > 0) return notYet(`${untidy.sort().join(', ')}: the directory of evha is still there`)
    return done({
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
