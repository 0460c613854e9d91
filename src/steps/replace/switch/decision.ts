// Every member but the source waits with a Raft directory without entries, or is down. So the cluster gets the list with
// which the source starts.

import { OldOrNew, readDecision } from '../../../cluster/stop/old-or-new.ts'
import { fencingToken } from '../../../host/dead-man/commands.ts'
import { nextPlace } from '../next.ts'
import type { ReplaceContext } from './sides.ts'
import { takeNext } from './swap.ts'

export const decisionOf = (context: ReplaceContext) =>
  new OldOrNew(context, nextPlace(context.source.spec), fencingToken(context))

export const decisionNow = (context: ReplaceContext) =>
  readDecision(context, nextPlace(context.source.spec), fencingToken(context))

/** Gives the source the new list and starts it. Safe to repeat. */
export const switchSourceOver = (context: ReplaceContext): Promise<string> =>
  decisionOf(context).besideSwitch(context.source, takeNext(context, context.source.spec))
