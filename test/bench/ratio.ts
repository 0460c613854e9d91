import { median } from '../../src/base/median.ts'

export interface Ratio {
  readonly middle: number
  /** Where the true ratio lies, with a confidence of 90 %; null for too few turns. */
  readonly between: readonly [low: number, high: number] | null
}

/** 90 % of a normal distribution lie within this many standard deviations. */
const deviations = 1.645

/**
 * One ratio for those of several turns: the median of the geometric means of all their pairs (Hodges-Lehmann), with the interval of
 * Wilcoxon's signed ranks. A stalled turn moves it as little as it moves a median, and it needs a third fewer turns than that.
 */
export function ratioOf(turns: readonly number[]): Ratio {
  const n = turns.length
  const means = turns
    .flatMap((one, k) => turns.slice(k).map((other) => Math.sqrt(one * other)))
    .sort((a, b) => a - b)
  const outside = Math.floor(
    means.length / 2 - deviations * Math.sqrt((n * (n + 1) * (2 * n + 1)) / 24) - 0.5,
  )
  const [low, high] = [means[outside], means[means.length - 1 - outside]]
  return { middle: median(means), between: low === undefined || high === undefined ? null : [low, high] }
}
