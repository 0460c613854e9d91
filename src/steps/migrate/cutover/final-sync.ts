import { endFullNodes } from '../../../evm/warm-up/end.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import type { ListedAhead } from '../../../host/listing/listed-stores.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { type LastCopy, lastPass } from './copy/last-pass.ts'
import { withPeersListed } from './copy/listed-ahead.ts'
import { handed } from './handovers.ts'

/** Copies what has changed since the last pass. The source's store is locked, so the peers start from exactly this copy. */
export const finalSync: MigrationStep<'finalSync'> = {
  name: 'finalSync',
  plan: (context) => [
    `copy what changed since the last pass to ${context.peers.length} peers, whose stores are locked meanwhile`,
    ...(hasClients(context)
      ? [
          'meanwhile stop the full nodes of the peers and check that they are gone: each execution client may have only one node',
        ]
      : []),
  ],
  apply: async (context) => {
    const ahead = await takeListing(context)
    const { bytes, files, stores } = await copyAndEndFullNodes(context, ahead)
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

/** The list of changed files that `stopSource` began; null if this process did not run that step. */
async function takeListing(context: MigrationContext): Promise<ListedAhead | null> {
  const listed = handed.listing.take(context)
  return listed === undefined ? null : withPeersListed(context, listed.before, listed.ahead)
}

async function copyAndEndFullNodes(context: MigrationContext, ahead: ListedAhead | null): Promise<LastCopy> {
  // Nothing is copied to the full nodes' stores. If something went wrong there, evha says so once the copy has ended.
  const ended = hasClients(context) ? endFullNodes(context) : Promise.resolve()
  const [pass, fullNodes] = await Promise.allSettled([
    lastPass(context, ahead),
    ended,
    // The test of the fence began when the store was locked. The next step judges it, and it must have ended by then.
    handed.refusal.peek(context),
  ])
  if (pass.status === 'rejected') throw pass.reason
  if (fullNodes.status === 'rejected') throw fullNodes.reason
  return pass.value
}
