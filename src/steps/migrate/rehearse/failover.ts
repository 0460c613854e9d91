import { type Failover, failOver } from '../../../cluster/failover.ts'
import type { MigrationContext } from '../facts.ts'
import { expectedOf, membersOf } from '../members.ts'

/** Kills the leader of the cluster that a rehearsal has made. */
export const killLeader = (context: MigrationContext): Promise<Failover> =>
  failOver(context, membersOf(context), expectedOf(context))
