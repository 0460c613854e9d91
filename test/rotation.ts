// A sweep that is too large for one run of CI is sampled, and the commit chooses the sample. So every part has its turn,
// and `script/test all COMMIT` repeats a run.

/** True in `script/test exhaustive`, which takes every seed, cell and point. */
export const isExhaustive = process.env['EVHA_TEST_TIER'] === 'exhaustive'

/** The number that script/test makes of the commit; 0 when vitest is started by hand. */
export const rotation = Number(process.env['EVHA_ROTATION'] ?? 0)

/** Every n-th item. Any n rotations in a row take each item once. */
export const sampleOf = <T>(items: readonly T[], every: number, turn = rotation): readonly T[] =>
  isExhaustive ? items : items.filter((_, k) => k % every === turn % every)

/** A few items, spread over all of them. */
export const someOf = <T>(items: readonly T[], count: number, turn = rotation): readonly T[] =>
  sampleOf(items, Math.ceil(items.length / count), turn)
