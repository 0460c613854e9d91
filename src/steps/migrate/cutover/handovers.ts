import type { ListedAhead, Stores } from '../../../host/listing/listed-stores.ts'
import { Handover } from '../../../step-kit/handover.ts'
import type { MigrationFacts } from '../facts.ts'

/** All that the steps of the window hand to one another outside of the journal. */
export const handed = {
  /** stopSource to finalSync: the stores, listed while the source stopped. Never rejects. */
  listing: new Handover<{ readonly before: Stores; readonly ahead: Promise<ListedAhead | null> }>(),
  /** stopSource to proveEqual: systemd's refusal to start the fenced unit. Rejects when it did not refuse. */
  refusal: new Handover<Promise<string>>(),
  /** stopSource to warmPeers: the count of the source's queue. Never rejects. */
  queued: new Handover<Promise<NonNullable<MigrationFacts['warmPeers']['queued']>>>(),
  /** finalSync to proveEqual: the stores after the window's pass. */
  stores: new Handover<Stores>(),
  /** warmPeers to the commit gate: when the round beside the warm start began, epoch ms. */
  roundAtMs: new Handover<number>(),
}
