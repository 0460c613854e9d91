// What a watcher has measured, at three speeds. Each value expires, so that none is ever stale.
import type { ProxyStatus } from '../../traffic/proxy-socket.ts'
import type { ChainPace, Snapshot, Standing } from '../snapshot.ts'

/** A node's own answers. Times are epoch ms by the watcher's clock. */
export interface Pulse {
  readonly atMs: number
  readonly height: number
  /** The time in its newest block; NaN without one. */
  readonly blockAtMs: number
  readonly role: 'leader' | 'follower' | null
  readonly submitted: number | null
  readonly included: number | null
  /** When its head last rose; null while the watcher has not seen that. */
  readonly roseAtMs: number | null
  /** Since then it has blocks that wait for DA, and its submitted height stays. */
  readonly unsubmittedSinceMs: number
}

export interface Reading<T> {
  readonly value: T
  readonly beganMs: number
  readonly atMs: number
}

export interface Readings {
  readonly names: readonly string[]
  /** null while no member's settings could be read. */
  pace: ChainPace | null
  readonly pulses: Map<string, Pulse | null>
  readonly proxies: Map<string, Reading<ProxyStatus> | null>
  standing: Reading<Standing> | null
  snapshot: Reading<Snapshot> | null
}

/** The longest pause between two readings. A change that a quicker reading shows makes the slower ones due at once. */
export const everyMs = { pulse: 3_000, proxy: 15_000, standing: 60_000, snapshot: 300_000 } as const

const expiresMs = { pulse: 12_000, proxy: 45_000, standing: 120_000, snapshot: 600_000 } as const

/** A clock that was set back makes a value old too. */
export const ageMs = (sinceMs: number, nowMs: number): number => Math.abs(nowMs - sinceMs)

export const unexpired = <T extends { readonly atMs: number }>(
  kind: keyof typeof expiresMs,
  reading: T | null | undefined,
  nowMs: number,
): T | null => (reading != null && ageMs(reading.atMs, nowMs) <= expiresMs[kind] ? reading : null)
