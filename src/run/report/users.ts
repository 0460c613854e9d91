import type { JournalRecord } from '../../journal/record.ts'
import type { RunContext } from '../../machine/context.ts'
import type { KeptEdits } from '../../step-kit/facts.ts'
import type { Notes, SeenUsers, Users } from '../../traffic/facts.ts'
import { totalOf } from '../../traffic/facts.ts'
import type { Report } from '../api.ts'

/** What users met in the whole run, from every step that counted it. A later reading of one count replaces the earlier one. */
export function usersIn(records: readonly JournalRecord[]): Pick<Report, 'users'> {
  const counts = new Map<number, Users>()
  for (const record of records) {
    const users =
      record.type === 'outcome' && record.ok ? (record.output as SeenUsers | null)?.users : undefined
    if (users !== undefined) counts.set(users.since, users)
  }
  return counts.size === 0 ? {} : { users: totalOf([...counts.values()]) }
}

/** The sentences that the steps of any procedure left for the run's last lines. After a way back, only those on what stays hold. */
export function notesIn(facts: RunContext['facts'], wentBack: boolean): string[] {
  const all = Object.values(facts).flatMap((one) => {
    const {
      notes = [],
      routeStays = [],
      edits = [],
      mesh,
    } = (one ?? {}) as Notes & KeptEdits & { readonly mesh?: Notes }
    return wentBack ? [...edits, ...routeStays] : [...edits, ...routeStays, ...notes, ...(mesh?.notes ?? [])]
  })
  return [...new Set(all)]
}
