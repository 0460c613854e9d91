/** A known difference of the stand-in from the real node. */
export interface KnownDifference {
  /** Its place in the case's observation; a difference anywhere else fails. */
  readonly at: readonly string[]
  readonly why: string
}

/**
 * By case. A behaviour that one of evha's guards relies on may not be here, and an entry without a difference must be
 * removed.
 */
export const knownDifferences: Readonly<Record<string, KnownDifference>> = {
  'init: signer.json': {
    at: ['fields.salt'],
    why: 'the stand-in writes the old format without a salt, because Argon2id would cost each of its starts a second',
  },
}
