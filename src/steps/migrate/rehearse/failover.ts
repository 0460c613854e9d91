import { type Failover, failOver, settled } from '../../../cluster/failover.ts'
import { needsProof, proveHold } from '../../../cluster/prove-hold.ts'
import { fact } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { expectedOf, membersOf } from '../members.ts'

export type RehearsedFailover = Failover & { readonly buildProved: boolean }

/** Tries a guard of the cluster that a rehearsal has made, and then kills its leader. */
export async function killLeader(context: MigrationContext): Promise<RehearsedFailover> {
  const [members, expected, host] = [membersOf(context), expectedOf(context), context.source]
  const leader = async () => (await settled(context, members, expected)).leader.spec.name
  const buildProved = await needsProof(context, host)
  if (buildProved) await proveHold(context, { host, pace: fact(context, 'check'), leader })
  return { ...(await failOver(context, members, expected)), buildProved }
}
