// The points of a run on real processes: how they are named, and which are the same.
import type { Verb } from '../sim/operator.ts'

/**
 * A journal line, a command or an answer. A real process does several things at once in no fixed order, so a point is
 * named by its kind and by how many equal ones came before it in the same state of one process.
 */
export interface Point {
  /** The typed command. */
  readonly by: Verb
  readonly at: 'append' | 'send' | 'answer'
  /** With the procedure in front, except for the migration. */
  readonly state: string
  /** `intent stopSource`, or `node-2: look at the unit`. */
  readonly what: string
  readonly nth: number
}

export const textOf = ({ by, at, state, what, nth }: Point): string =>
  `${by} in ${state}, ${at} "${what}" (${nth})`

/**
 * Each command does something else before a run continues. After that, commands that lead forward do the same, and any
 * of them continues a rollback.
 */
const wayOf = ({ by, state }: Point): string => {
  if (state === 'begin' || by === 'abort') return by
  return by === 'rollback' || state.startsWith('rollback') ? 'rollback' : 'forward'
}

/** The state of a point and the command's way through it, because another state or way does other things. */
export const roomOf = (point: Point): string => `${wayOf(point)} in ${point.state}`

/** The kind of a point: equal for all peers and for all repetitions. */
export const sortOf = (point: Point): string =>
  `${roomOf(point)}, ${point.at} "${point.what.replace(/^node-(?!1:)\d+:/, 'a peer:')}"`

/** True for the same point, whichever forward command reaches it. */
export const isSame = (one: Point, other: Point): boolean =>
  sortOf(one) === sortOf(other) && one.what === other.what && one.nth === other.nth

/** One point of each sort, in order; each turn takes another of the equal ones. */
export function distinctOf(points: readonly Point[], turn: number): Point[] {
  return groupsOf(points, sortOf).flatMap((alike, i) => alike[(turn + i) % alike.length] ?? [])
}

/** Groups everything by key, in the order of the first members. */
export function groupsOf<T>(all: readonly T[], keyOf: (one: T) => string): T[][] {
  const groups = new Map<string, T[]>()
  for (const one of all) {
    const key = keyOf(one)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [one])
    else group.push(one)
  }
  return [...groups.values()]
}
