// The decisions of src/evnode/guard, with its names, for the facts that the model has.
// test/machine/proof/cluster-guard.test.ts compares them with the Bash code.
import type { Hold } from './members.ts'

/** What a guard observes beside one process of its member. */
export interface Facts {
  /** `closed`: the process has seen no leader, so its RPC is not open. */
  readonly role: 'closed' | 'follower' | 'leader'
  readonly hold: Hold
  /** The filter drops the member's requests for votes. */
  readonly abstains: boolean
  readonly runsAsLeader: boolean
  /** The last block of the store, of the log, and of the part of the log that the guard knows as committed. */
  readonly stored: number
  readonly logged: number
  readonly committed: number
  /** The highest block that the host knows of. */
  readonly highest: number
  /** The guard has read DA since the boot. The model has no clock, so that comparison never lapses. */
  readonly isCompared: boolean
  readonly isStateInDoubt: boolean
  /** The running followers have shorter logs. */
  readonly leadsFirst: boolean
  /** The model has no clock: either every time limit has passed, or none has. */
  readonly isOverdue: boolean
}

/** What a guard finds before a start. */
export interface StartFacts {
  readonly stored: number
  readonly logged: number
  readonly synced: number
  /** The last block that the last process has executed as a leader. */
  readonly executed: number
  readonly hasRebooted: boolean
}

/** `end` stands for every action that ends the member's process at once or soon. */
export type Action = 'none' | 'allow' | 'level' | 'forbid' | 'wake' | 'apply_log' | 'end'

type Doubt = 'gone-back' | 'state-in-doubt' | 'da-unread'

/** A test takes one decision out at a time. */
export interface Guard {
  /** True when a process with this first role has the filter. */
  readonly filters: (firstRole: 'leader' | 'follower') => boolean
  readonly decide: (facts: Facts) => Action
  /** Why the member stays out of elections; null when it stands. */
  readonly decideCandidacy: (facts: Facts) => Doubt | 'held' | 'starts' | 'behind' | null
  /** The block up to which the member may apply its own log. */
  readonly findGoal: (facts: Facts) => number
  /** The height at which store and application start. Below `stored` that is a rollback. */
  readonly chooseTarget: (facts: StartFacts) => number
}

export const guard: Guard = { filters: () => true, decide, decideCandidacy, findGoal, chooseTarget }

function findDoubt({ highest, logged, isStateInDoubt, isCompared }: Facts): Doubt | null {
  if (highest > logged) return 'gone-back'
  if (isStateInDoubt) return 'state-in-doubt'
  return isCompared ? null : 'da-unread'
}

function findGoal({ stored, logged, committed }: Facts): number {
  return stored >= logged ? logged : committed
}

const leadsFirst = (facts: Facts): boolean => facts.leadsFirst && findDoubt(facts) === null

function decide(facts: Facts): Action {
  const { role, hold, abstains, stored, committed, isOverdue } = facts
  if (role === 'closed') return abstains && !leadsFirst(facts) ? 'wake' : 'none'
  if (role === 'leader' && hold !== 'none') return asHeldLeader(facts)
  if (role === 'leader') return isOverdue ? 'end' : 'none'
  if (hold !== 'all') return 'forbid'
  if (abstains && stored < findGoal(facts)) return 'apply_log'
  return stored < committed && isOverdue ? 'end' : 'none'
}

function asHeldLeader(facts: Facts): Action {
  const { hold, abstains, runsAsLeader, stored, logged, committed, isOverdue } = facts
  if (findDoubt(facts) === null && stored >= logged && runsAsLeader) return 'allow'
  if (hold === 'all') return abstains ? 'level' : 'none'
  const isProvedStale = stored < logged && committed >= logged && runsAsLeader
  return isProvedStale || isOverdue ? 'end' : 'none'
}

function decideCandidacy(facts: Facts): ReturnType<Guard['decideCandidacy']> {
  const { role, hold, stored, isStateInDoubt, isOverdue } = facts
  if (hold === 'none') return null
  if (role === 'leader' || hold === 'level') return findDoubt(facts) ?? 'held'
  if (isStateInDoubt) return 'state-in-doubt'
  if (role === 'closed') return leadsFirst(facts) ? null : 'starts'
  return findDoubt(facts) ?? (stored < findGoal(facts) && !isOverdue ? 'behind' : null)
}

function chooseTarget({ stored, logged, synced, executed, hasRebooted }: StartFacts): number {
  if (hasRebooted && (stored !== synced || logged > synced + 1)) return Math.min(synced, stored - 1)
  return executed > stored ? stored - 1 : stored
}
