import { lazyMs } from '../../chain/lazy.ts'
import type { Expected } from '../../cluster/converged.ts'
import { fact, type Host } from '../../step/step.ts'
import { hostsNamed } from './cutover/start-quorum.ts'
import { notedBefore } from './cutover/stop-source.ts'
import type { MigrationContext } from './facts.ts'
import { proveLinkOnDa } from './link-on-da.ts'

/** The members of the cluster: the peers with proved content, and the source. */
export const membersOf = (context: MigrationContext): Host[] => [
  ...hostsNamed(context, fact(context, 'proveEqual').equal),
  context.source,
]

/** The chain of the single sequencer, which the members continue. */
export function expectedOf(context: MigrationContext): Expected {
  const { blockTimeMs, execution } = fact(context, 'check')
  return {
    quorum: context.quorum,
    last: fact(context, 'stopSource').height,
    noted: notedBefore(context),
    blockTimeMs,
    lazyMs: lazyMs(context),
    client: execution ?? null,
    ...(context.facts.verifyElection === undefined
      ? { proveOnDa: () => proveLinkOnDa(context) }
      : { proved: context.facts.verifyElection }),
  }
}
