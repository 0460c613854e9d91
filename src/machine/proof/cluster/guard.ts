import { lastInLog, type Member } from './members.ts'

/** What the guard on a member's host decides (docs/dev/decisions/0013). A test takes one decision out at a time. */
export interface Guard {
  /** True when a process with this first role has the filter. */
  readonly filters: (firstRole: 'leader' | 'follower') => boolean
  /** What it does about a member that Raft has elected: remove the filter, end the process, or look again. */
  readonly compares: (member: Member) => 'pass' | 'end' | 'wait'
  /** The height that it takes store and application back to before the next start; null for none. */
  readonly rollsBackTo: (member: Member, after: 'power cut' | 'exit') => number | null
  /** The highest block that its catch-up commits. */
  readonly catchesUpTo: (member: Member) => number
}

export const guard: Guard = {
  filters: () => true,
  compares: (member) => {
    if (member.store < lastInLog(member)) return 'end'
    return member.role === 'leading' ? 'pass' : 'wait'
  },
  rollsBackTo: ({ store, synced, filter }, after) => {
    // The node's rollback refuses the height that the store has.
    const below = Math.max(0, store - 1)
    if (after === 'power cut') return Math.min(synced, below)
    return filter === 'off' ? below : null
  },
  catchesUpTo: (member) => lastInLog(member) - 1,
}
