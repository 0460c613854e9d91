import { cpus, totalmem } from 'node:os'

/** The value below which this part of the values is; NaN without values. */
export function quantile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.max(0, Math.ceil(sorted.length * part) - 1))] ?? Number.NaN
}

/** The median. Of two middle values it takes the mean, so that neither side of a ratio gains. */
export function medianOf(values: readonly number[]): number {
  const negated = values.map((value) => -value)
  return (quantile(values, 0.5) - quantile(negated, 0.5)) / 2
}

/** Median, and the lowest and highest, in whole numbers. */
export function counted(values: readonly number[]): string {
  const [low, middle, high] = [Math.min(...values), medianOf(values), Math.max(...values)].map(Math.round)
  return values.length === 0 ? '-' : `${middle} (${low} to ${high})`
}

/** This machine, in one line. */
export function machine(): string {
  const [first] = cpus()
  return `${cpus().length} x ${first?.model.trim() ?? 'unknown processor'}, ${Math.round(totalmem() / 1e9)} GB`
}

/** A Markdown table with a row for the rounds of each name. A cell counts the rounds that have measured it. */
export function tableOf<T>(
  rounds: readonly T[],
  nameOf: (round: T) => string,
  columns: Readonly<Record<string, (round: T) => number | null | undefined>>,
): string {
  const head = ['what', 'rounds', ...Object.keys(columns)]
  const rows = [...new Set(rounds.map(nameOf))].map((name) => {
    const own = rounds.filter((one) => nameOf(one) === name)
    return [
      name,
      own.length,
      ...Object.values(columns).map((of) => counted(own.flatMap((one) => of(one) ?? []))),
    ]
  })
  return [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |\n`).join('')
}
