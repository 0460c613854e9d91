const unitsMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
}

const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|μs|ms|s|m|h)/g
const wholeDuration = new RegExp(`^[+-]?(?:${part.source})+$`)

/** Milliseconds of a Go duration (`1m0s`, `100ms`, `0s`); undefined for other text. */
export function durationMs(text: string): number | undefined {
  const bare = text.trim()
  if (/^[+-]?0$/.test(bare)) return 0
  if (!wholeDuration.test(bare)) return undefined
  const parts = [...bare.matchAll(part)]
  const total = parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (unitsMs[unit] ?? 0), 0)
  return bare.startsWith('-') ? -total : total
}

/** A duration for the node's configuration, from whole milliseconds. */
export function durationText(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`
}
