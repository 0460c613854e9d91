import { type Failover, failOver } from '../../shared/cluster/failover.ts'
import type { StepContext } from '../../shared/step.ts'
import { expectedOf, membersOf } from '../members.ts'

/** Kills the leader of the cluster that a rehearsal has made. */
export const killLeader = (context: StepContext): Promise<Failover> =>
  failOver(context, membersOf(context), expectedOf(context))
