import type { AskedDrill } from '../../src/steps/drill/facts.ts'
import type { AskedRepair } from '../../src/steps/repair/facts.ts'
import type { AskedRestart } from '../../src/steps/restart/facts.ts'

/** Commands other than the migration: a new chain, and the life of a cluster after its migration. */
export const later = ['bootstrap', 'restart', 'drill', 'repair', 'replace', 'recover'] as const
export type Later = (typeof later)[number]
export const isLater = (goal: string): goal is Later => (later as readonly string[]).includes(goal)

/** A new chain that is aborted before it begins. */
export const givenUp = 'bootstrap and abort'

/** True when it begins on hosts without a chain. */
export const isOnBareHosts = (goal: string): boolean => goal === 'bootstrap' || goal === givenUp

/** The size of a cluster that grows to all hosts, because `replace` needs hosts that are not members yet. */
export const fewMembers = 3
/** The opposite: a cluster on all hosts shrinks to that size. */
export const shrinks = 'replace with fewer'
export const nodesFor = <N extends number>(goal: string, nodes: N): N | 5 =>
  goal === 'replace' || goal === shrinks ? 5 : nodes

/** The part of a goal after the migration; null for the migration alone. */
export const laterIn = (goal: string): Later | null => {
  if (goal === givenUp) return 'bootstrap'
  if (goal === shrinks) return 'replace'
  return isLater(goal) ? goal : null
}

/** The request to each of them. */
export const asked = {
  restart: { config: { 'raft.election_timeout': '3s' } } satisfies AskedRestart,
  drill: { rounds: 2, everyMs: 1_000, by: 'kill', node: null } satisfies AskedDrill,
  // Its disk was lost.
  repair: { node: 'node-3', without: [] } satisfies AskedRepair,
}
