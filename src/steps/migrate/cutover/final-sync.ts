import { endFullNodes } from '../../../evm/warm-up/end.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { done, notYet } from '../../../step/step.ts'
import type { MigrationStep } from '../facts.ts'
import { handed } from './handovers.ts'
import { lastPass } from './last-pass.ts'
import { withPeersListed } from './listed-ahead.ts'

/** The last pass. The source is locked by its guard, so the peers start from what is copied now. */
export const finalSync: MigrationStep<'finalSync'> = {
  name: 'finalSync',
  plan: (context) => [
    `copy what changed since the last pass to ${context.peers.length} peers, under their store locks`,
    ...(hasClients(context)
      ? [
          'meanwhile stop the full nodes of the peers and check that they are gone: each execution client may have only one node',
        ]
      : []),
  ],
  apply: async (context) => {
    const listed = handed.listing.take(context)
    const ahead = listed === undefined ? null : await withPeersListed(context, listed.before, listed.ahead)
    // Nothing is copied to their stores. If something went wrong there, evha says so once the copy has ended.
    const ended = hasClients(context) ? endFullNodes(context) : Promise.resolve()
    const [pass, full] = await Promise.allSettled([
      lastPass(context, ahead),
      ended,
      // This try began when the guard took the lock. The next step judges it, and it must have ended by then.
      handed.refusal.peek(context),
    ])
    if (pass.status === 'rejected') throw pass.reason
    if (full.status === 'rejected') throw full.reason
    const { bytes, files, stores } = pass.value
    handed.stores.give(context, stores)
    return { bytes, files }
  },
  // The next step compares the content. A pass whose end was not seen is made again.
  verify: (_context, measured) =>
    Promise.resolve(
      measured === undefined
        ? notYet('evha did not see the end of the last pass')
        : done({ bytes: measured.bytes ?? 0, files: measured.files ?? 0 }),
    ),
}
