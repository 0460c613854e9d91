// The error of the remaining time that `evha status` showed for a copy.
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { readLive } from '../../src/run/report/live.ts'

/** One reported time. */
export interface Told {
  readonly atMs: number
  readonly leftMs: number
}

const pollEveryMs = 1_000
/** From the second minute on the time must be right; a copy of seconds needs no forecast. */
const fromMs = 60_000
const untilMs = 10_000

/** Records each remaining time of the runs below a state directory. The returned function stops that. */
export function noteRemaining(stateDir: string): () => readonly Told[] {
  const told: Told[] = []
  const runs = join(stateDir, 'runs')
  const timer = setInterval(() => {
    for (const run of existsSync(runs) ? readdirSync(runs) : []) {
      const live = readLive(join(runs, run))
      const leftMs = live === null ? null : leftIn(live.progress)
      if (live === null || leftMs === null || told.at(-1)?.atMs === Date.parse(live.at)) continue
      told.push({ atMs: Date.parse(live.at), leftMs })
    }
  }, pollEveryMs)
  return () => {
    clearInterval(timer)
    return told
  }
}

const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, min: 60_000, h: 3_600_000 }

/** The time in `about 2 min 5 s left`; null for a line without one. */
export function leftIn(text: string): number | null {
  const words = /about ((?:[\d.]+ (?:ms|s|min|h) ?)+)left/.exec(text)?.[1]
  if (words === undefined) return null
  const parts = [...words.matchAll(/([\d.]+) (ms|s|min|h)/g)]
  return parts.reduce((sum, [, number, unit = '']) => sum + Number(number) * (unitsMs[unit] ?? 0), 0)
}

/** The largest error, as a part of the real remaining time; null when the copy ended earlier. */
export function worstError(told: readonly Told[], startMs: number, endMs: number): number | null {
  const counted = told.filter(({ atMs }) => atMs - startMs >= fromMs && endMs - atMs >= untilMs)
  if (counted.length === 0) return null
  return Math.max(...counted.map(({ atMs, leftMs }) => Math.abs(leftMs / (endMs - atMs) - 1)))
}
