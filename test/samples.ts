// A sweep that is too large for CI is sampled. CI always takes the same sample, and `script/test exhaustive` another one.

/** With EVHA_SEED=all a sweep takes every seed, cell and point, which needs many hours. */
export const takesAll = process.env['EVHA_SEED'] === 'all'

/** Chooses the sample; 0 in CI. */
export const sampleSeed = takesAll ? 0 : Number(process.env['EVHA_SEED'] ?? 0)

/** Every n-th item. Any n seeds in a row take each item once. */
export const sampleOf = <T>(items: readonly T[], every: number, turn = sampleSeed): readonly T[] =>
  takesAll ? items : items.filter((_, k) => k % every === turn % every)

/** A few items, spread over all of them. */
export const someOf = <T>(items: readonly T[], count: number, turn = sampleSeed): readonly T[] =>
  sampleOf(items, Math.ceil(items.length / count), turn)
