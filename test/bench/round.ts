import type { Verdict } from './judge.ts'

const quorum = 3

/** The record of one cutover. */
export interface Round {
  readonly way: string
  /** Its short name. */
  readonly key: string
  /** How many times the data. */
  readonly size: number
  /** ISO 8601. */
  readonly at: string
  readonly real: boolean
  readonly data?: { readonly apparent: number; readonly real: number }
  readonly verdict?: Verdict
  readonly evha?: {
    readonly checkMs: number
    readonly memoryMb: number
    readonly seededBytes: number
    readonly seedMs: number
    /** By evha's own report. */
    readonly gapMs: number | null
    readonly ownMs: number | null
  }
  /** The message of the tool when it failed. */
  readonly error?: string
  /** Why there is no verdict. */
  readonly failed?: string
}

/** False when the chain is down or the old sequencer continued, because then there is no gap to count. */
export function cameOver({ verdict }: Round): boolean {
  return verdict !== undefined && verdict.gapMs !== null && verdict.voting >= quorum
}
