import type { DaContext } from '../../chain/da/route.ts'
import { inspectStalls, lastBlobsOn } from '../../chain/da/stalls.ts'
import { includedAt, keptStartHeight, startHeightAt } from '../../chain/da/start-height.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import type { Host } from '../../step-kit/step.ts'
import { NotChecked } from '../measured.ts'
import type { DaHeights, DaStart } from '../snapshot.ts'

/** A member that answers. `reachesDa`: its DA node does. */
export interface DaMember {
  readonly host: Host
  readonly config: NodeConfig
  readonly reachesDa: boolean
}

/** The submitted and included heights of the members, and which of them are late. Throws NotChecked. */
export async function inspectDaHeights(context: DaContext, members: readonly DaMember[]): Promise<DaHeights> {
  const [first] = members
  if (first === undefined) throw new NotChecked({ unknown: 'no member reports its heights on DA' })
  const hosts = members.map(({ host }) => host)
  const inspect = () => inspectStalls(context, hosts, first.config)
  const once = await inspect()
  const { progress, submitted, included, isComplete } = once.isComplete ? once : await inspect()
  if (!isComplete) throw new NotChecked({ unknown: 'a member does not report its heights on DA' })
  // A member with another namespace looks for the chain's blobs in the wrong place.
  const isOneNamespace = members.every(({ config }) => config.daNamespace === first.config.daNamespace)
  const late = included.map(async ({ host, ...one }) => {
    const member = members.find((other) => other.host === host)
    const blobs = !one.rises && member?.reachesDa ? await lastBlobsOn(context, host, member.config) : null
    return {
      ...one,
      name: host.spec.name,
      isPruned: blobs === 'pruned',
      isLost: blobs === 'lost' && isOneNamespace,
    }
  })
  return {
    progress: progress.map(({ host, ...heights }) => ({ name: host.spec.name, ...heights })),
    submitted,
    included: await Promise.all(late),
  }
}

export async function inspectDaStart(context: DaContext, host: Host): Promise<DaStart> {
  const [kept, at] = await Promise.all([keptStartHeight(context, host), includedAt(context, host)])
  return { kept, includedAt: at, wanted: startHeightAt(kept, at) }
}
