import type { MeshFact } from '../evm/mesh/facts.ts'
import { flawsOf, type MeshOptions, makeMesh, notesOf } from '../evm/mesh/mesh.ts'
import type { NodesContext } from '../step-kit/step.ts'
import { clusterOf, type FoundCluster } from './found.ts'

/** The mesh of a cluster that runs already, so evha reports a flaw and continues. Empty on a chain without clients. */
export async function meshCluster(
  context: NodesContext,
  found: Pick<FoundCluster, 'execution' | 'clients' | 'blockTimeMs'>,
  options: MeshOptions = { waits: 'long' },
): Promise<{ readonly mesh?: MeshFact }> {
  if (found.execution === undefined || context.dryRun) return {}
  const mesh = await makeMesh(
    { ...context, nodes: clusterOf(context, found).members },
    found.execution,
    options,
  )
  if (options.waits !== 'no') for (const flaw of flawsOf(mesh)) context.tell(flaw)
  return { mesh: { notes: notesOf(mesh) } }
}
