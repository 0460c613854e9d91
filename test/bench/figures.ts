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
