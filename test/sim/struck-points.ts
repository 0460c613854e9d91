import { someOf } from '../samples.ts'
import type { LoggedPoint } from './faults.ts'

/** The last point of each state, right before the first one of the next state, and a few others. */
export const struckPoints = (log: readonly LoggedPoint[]): readonly LoggedPoint[] => [
  ...new Set([...new Map(log.map((point) => [point.state, point])).values(), ...someOf(log, 2)]),
]
