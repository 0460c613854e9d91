/** A header with the proposer's valid signature, from a node or DA. Byte fields are base64. */
export interface SignedHeader {
  readonly height: number
  readonly hash: string
  readonly signature: string
  readonly signerPubKey: string
}

/** The proof that a height was signed twice: each header with its signature and the places where it was seen. */
export interface TwiceSigned {
  readonly height: number
  readonly signed: readonly (Omit<SignedHeader, 'height'> & { readonly where: readonly string[] })[]
}

/** How many heights to remember; the oldest are forgotten first. A day at blocks of 1 s has 86,400. */
const heightsMax = 20_000
/** How many heights to report and keep with their signatures. */
const toldMax = 10

interface HeaderSighting {
  readonly header: SignedHeader
  readonly where: Set<string>
}

/**
 * Which signed headers were seen at which height, and where. The same header may appear many times, above all on DA.
 */
export class SignatureWatch {
  readonly #heights = new Map<number, Map<string, HeaderSighting>>()

  note(header: SignedHeader, where: string): void {
    const seen = this.#heights.get(header.height) ?? new Map<string, HeaderSighting>()
    const same = seen.get(header.hash)
    if (same === undefined) seen.set(header.hash, { header, where: new Set([where]) })
    else same.where.add(where)
    this.#heights.set(header.height, seen)
    if (this.#heights.size > heightsMax) this.#forgetOldest()
  }

  /** True when this header was noted before. */
  has(height: number, hash: string): boolean {
    return this.#heights.get(height)?.has(hash) ?? false
  }

  /** The heights with more than one header, ascending. */
  twice(): number[] {
    return [...this.#heights]
      .filter(([, seen]) => seen.size > 1)
      .map(([height]) => height)
      .sort((a, b) => a - b)
  }

  /** The first heights that were signed twice, in words: each hash and where it was seen. */
  told(): string[] {
    const heights = this.twice()
    const lines = this.proofs().map(({ height, signed }) => {
      const each = signed.map(({ hash, where }) => `${hash} on ${where.join(', ')}`)
      return `block ${height} was signed twice: ${each.join('; ')}`
    })
    const more = heights.length - lines.length
    return more === 0 ? lines : [...lines, `and ${more} more heights, up to ${heights.at(-1)}`]
  }

  /** The same heights with the signatures themselves. */
  proofs(): TwiceSigned[] {
    return this.twice()
      .slice(0, toldMax)
      .map((height) => ({
        height,
        signed: [...(this.#heights.get(height)?.values() ?? [])].map(({ header, where }) => ({
          hash: header.hash,
          signature: header.signature,
          signerPubKey: header.signerPubKey,
          where: [...where].sort(),
        })),
      }))
  }

  /** Keeps every height that was signed twice, because that is the evidence. */
  #forgetOldest(): void {
    for (const [height, seen] of this.#heights) {
      if (seen.size > 1) continue
      this.#heights.delete(height)
      return
    }
  }
}
