import type { OpenWindow } from '../../run/observer.ts'
import type { Row } from '../columns.ts'
import { duration } from '../figures.ts'
import { printable } from '../printable.ts'

/** How long the chain has been down, and the rest of the budget. */
export function downtimeRows({ stoppedSinceMs, deadlineMs }: OpenWindow, nowMs: number): Row[] {
  const rows: Row[] = []
  if (stoppedSinceMs !== null)
    rows.push(['chain is down', `for ${duration(Math.max(0, nowMs - stoppedSinceMs))}`])
  if (deadlineMs !== null) rows.push(['budget', left(deadlineMs - nowMs)])
  return rows
}

const left = (ms: number) =>
  ms > 0 ? `${duration(ms)} left, then back to the old sequencer` : 'used up: going back to the old sequencer'

/** Older heights are shown with their age, so that a running chain does not seem to be down. */
const freshMs = 5_000

/** The last height of each node, by name, and its age. */
export function heightRows(newest: Readonly<Record<string, number>>, agoMs = 0): Row[] {
  const all = Object.entries(newest).sort(([one], [other]) => (one < other ? -1 : 1))
  if (all.length === 0) return []
  const heights = all.map(([node, height]) => `${printable(node)} ${height}`).join('  ')
  return [['heights', agoMs < freshMs ? heights : `${heights}, ${duration(agoMs)} ago`]]
}
