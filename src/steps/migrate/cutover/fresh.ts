import type { ListedAhead, Stores } from '../../../host/listing/listed-stores.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'

/**
 * What a step has seen on the hosts in this attempt, so that the next one need not ask again while the chain is
 * down. A step asks for whatever is missing here.
 */
interface Fresh {
  /** The stores, listed while the source stopped; the source's own once its guard held it. Never rejects. */
  listed?: { readonly attempt: number; readonly before: Stores; readonly ahead: Promise<ListedAhead | null> }
  /**
   * systemd's message when it refused to start the fenced unit, tried after the guard took the store. Rejects when it
   * did not refuse.
   */
  fence?: { readonly attempt: number; readonly refusal: Promise<string> }
  /** The count of the source's queue, begun when its guard held the store. Never rejects. */
  queued?: {
    readonly attempt: number
    readonly count: Promise<NonNullable<MigrationFacts['warmPeers']['queued']>>
  }
  /** When the round over all hosts beside the warm start began, epoch ms. */
  warm?: { readonly attempt: number; readonly roundAtMs: number }
  /** The stores after the window's pass. */
  stores?: { readonly attempt: number; readonly stores: Stores }
}

export const freshOf = ({ fresh }: Pick<MigrationContext, 'fresh'>): Fresh => fresh
