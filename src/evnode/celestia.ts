// What a submission costs on Celestia, and when one of its tokens ends (node.md: Celestia).

import type { Secret } from '../base/secret.ts'
import { dayMs } from '../base/time-words.ts'
import { objectOr } from './json.ts'

/** The lowest price that validators accept, utia for a unit of gas. */
const gasPriceMin = 0.004
const submissionGas = 75_000
/** A blob's place in the transaction, and its first share of 512 bytes at 8 gas each. */
const [blobGas, shareGas] = [700, 4_096]

/** The fee for the smallest blob, utia. */
export const feeMin = Math.ceil(gasPriceMin * (submissionGas + blobGas + shareGas))

export interface SubmitPace {
  /** The longest time between two blocks. */
  readonly blockEveryMs: number
  readonly submitEveryMs: number
}

/** What the headers of a chain cost in a day at the lowest price, utia; each fills one share. Transactions come on top. */
export const headerFeesADay = ({ blockEveryMs, submitEveryMs }: SubmitPace): number =>
  gasPriceMin *
  dayMs *
  (submissionGas / Math.max(submitEveryMs, blockEveryMs) + (blobGas + shareGas) / blockEveryMs)

/** Epoch ms; null for a token without an end, and for any other text. Celestia writes the year 1 for none. */
export function tokenEndsMs(token: Secret): number | null {
  const [, payload = ''] = token.reveal().toString().split('.')
  const endsAt = objectOr(Buffer.from(payload, 'base64url').toString('utf8'))?.['ExpiresAt']
  const endsMs = typeof endsAt === 'string' ? Date.parse(endsAt) : Number.NaN
  return endsMs > 0 ? endsMs : null
}
