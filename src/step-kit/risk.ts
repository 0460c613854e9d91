/** The words for `--confirm` that accept a loss, and are no gates. */
export const risks = ['finality', 'queue'] as const

/** Evidence of a loss that an approval would cause. A script reads no gate, so it must accept that loss by name. */
export interface Risky {
  readonly risk?: { readonly name: (typeof risks)[number]; readonly says: string }
}
