import { type Advice, joined, textOf } from '../../base/advice.ts'
import { EvhaError } from '../../base/errors.ts'

/** A source that may know of a block above the stores and cannot be read. */
export interface Unseen {
  /** The source in one sentence, with the same words each time. */
  readonly what: string
  /** How to make it readable again. */
  readonly cure: Advice
  /** The cure ends the run, so no `evha resume` follows it. */
  readonly isOtherWay?: boolean
}

export const hostSilent = (name: string): Unseen => ({
  what: `${name} does not answer, and may have a higher block than all others`,
  cure: `bring ${name} back`,
})

/** Each cure once. */
export const curesOf = (all: readonly Pick<Unseen, 'cure'>[]): Advice =>
  joined([...new Map(all.map(({ cure }) => [textOf(cure), cure])).values()], '; ')

/** A host's answer; null when the host cannot be reached. */
export async function orSilent<T>(ask: () => Promise<T>): Promise<T | null> {
  try {
    return await ask()
  } catch (thrown) {
    if (thrown instanceof EvhaError && isSilence.includes(thrown.kind)) return null
    throw thrown
  }
}

const isSilence: readonly EvhaError['kind'][] = ['unreachable', 'refused', 'hostKey', 'timeout']
