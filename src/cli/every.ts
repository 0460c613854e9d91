import { InvalidArgumentError } from 'commander'
import { durationMs } from '../evnode/config/go-duration.ts'

const everyMaxMs = 24 * 3_600_000

/** The interval of an option in ms. */
export function everyIn(written: string): number {
  const ms = durationMs(written)
  if (ms !== undefined && ms > 0 && ms <= everyMaxMs) return ms
  throw new InvalidArgumentError('It is a time like 30s, 5m or 1h, a day at most.')
}
