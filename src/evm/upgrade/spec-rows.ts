// What a gate says about a new chain spec.

import { duration, time } from '../../base/time-words.ts'
import { type Settings, shown } from '../../evnode/client-rules.ts'
import { type Effect, specChanges } from '../../evnode/reth/spec-changes.ts'

/** The chain at the moment of the gate. */
export interface ChainNow {
  readonly nowMs: number
  readonly head: number
  readonly blockTimeMs: number
}

export interface SpecForecast {
  /** For each changed key: its values, and when it applies. */
  readonly lines: readonly { readonly says: string; readonly inMs: number }[]
  /** Until the first change applies; 0 for at once, and Infinity when none does. */
  readonly inMs: number
}

/** `present` has the spec of each client. */
export function forecast(present: readonly Settings[], next: Settings, chain: ChainNow): SpecForecast {
  const all = present.flatMap((old) =>
    specChanges(old, next).map(({ key, effect, because }) => {
      const inMs = Math.max(0, msUntil(effect, chain))
      const values = `${shown(old[key])} becomes ${shown(next[key])}`
      return { says: `${key}: ${values}; ${inWords(effect, inMs)}${because && ` (${because})`}`, inMs }
    }),
  )
  return {
    lines: [...new Map(all.map((line) => [line.says, line])).values()],
    inMs: Math.min(...all.map(({ inMs }) => inMs)),
  }
}

function msUntil(effect: Effect, { nowMs, head, blockTimeMs }: ChainNow): number {
  if (effect.kind === 'time') return 1_000 * effect.seconds - nowMs
  if (effect.kind === 'height') return (effect.height - head) * blockTimeMs
  return effect.kind === 'never' ? Number.POSITIVE_INFINITY : 0
}

/** The year 9999. A spec may switch a fork off with a time that no date has. */
const secondsMax = 253_402_300_799

function inWords(effect: Effect, inMs: number): string {
  if (effect.kind === 'never') return 'changes no block'
  if (effect.kind === 'restart') return 'applies at once'
  if (effect.kind === 'unknown')
    return 'evha does not know this key, so it may apply at once; check its spelling, because ev-reth ignores unknown keys'
  const from =
    effect.kind === 'height'
      ? `block ${effect.height}`
      : time(new Date(1_000 * Math.min(Math.max(0, effect.seconds), secondsMax)).toISOString())
  return inMs > 0
    ? `applies from ${from}, in ${effect.kind === 'height' ? 'about ' : ''}${duration(inMs)}`
    : `applies from ${from}, so at once, and also to old blocks that a client replays`
}

export function specRows({ lines, inMs }: SpecForecast, fullNodes: readonly string[]) {
  const when = inMs > 0 ? `within ${duration(inMs)}` : 'at once'
  const named = fullNodes.length === 0 ? '' : `: ${fullNodes.join(', ')}`
  return [
    ...lines.map(({ says }) => ['chain spec', says] as const),
    ...(Number.isFinite(inMs)
      ? [['full nodes', `give them the same spec yourself, ${when}${named}`] as const]
      : []),
  ]
}
