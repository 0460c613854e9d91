import { standsInWords } from '../../../evm/client-state.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { boundDigest } from '../../../step-kit/approval-digest.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { done, fact, readsOnly } from '../../../step-kit/step.ts'
import { handed } from '../cutover/handovers.ts'
import { headNotedBeforeStop } from '../cutover/hold-users.ts'
import { isRecent, measureAll } from '../cutover/round.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { planFields } from './plan-fields.ts'
import { replayInWords, seconds } from './prediction.ts'
import { queueInWords, queueRisk } from './queue.ts'
import { shortHash } from './short-hash.ts'

/** The commit gate: what the operator sees before the point of no return, while the chain is down. */
export const collectCommitEvidence: MigrationStep<'weighCommit'> = {
  name: 'weighCommit',
  plan: () => ["check the fence, the store's lock, reboots, the waiting members, disk space and ports"],
  ...readsOnly,
  verify: async (context) => {
    const roundAtMs = roundWhenWarm(context) ?? (await measureAll(context))
    const stop = fact(context, 'stopSource')
    const noted = headNotedBeforeStop(context)
    const { warm, queued } = fact(context, 'warmPeers')
    const { equal, manifestSha256, clients, replay } = fact(context, 'proveEqual')
    return done({
      ...queueRisk(queued, hasClients(context)),
      roundAtMs,
      notes:
        typeof queued === 'number' && queued > 0
          ? [`at the cutover, ${queueInWords(queued, hasClients(context))}`]
          : [],
      digest: boundDigest({
        ...planFields(context),
        run: context.run,
        attempt: context.attempt,
        lastHeight: stop.height,
        notedHash: noted.hash,
        manifest: manifestSha256,
        warm,
      }),
      evidence: [
        ['last block', `${stop.height}; last hash read: ${shortHash(noted.hash)} at ${noted.height}`],
        ['same content', `${equal.length} of ${context.peers.length} peers (${manifestSha256.slice(0, 12)})`],
        ...(clients === undefined
          ? []
          : [['clients', standsInWords(clients, stop.height)] satisfies GateEvidence['evidence'][number]]),
        ...(replay === undefined ? [] : [['left to replay', replayInWords(replay)] as const]),
        ...(queued === undefined ? [] : [['queue', queueInWords(queued, hasClients(context))] as const]),
        ['old sequencer', 'stopped, and cannot start'],
        [
          'started',
          `${warm.join(', ')}: ${warm.length} of the ${context.quorum} members that a quorum needs`,
        ],
        ['chain is down', seconds(context.now() - stop.stopAtMs)],
      ],
    })
  },
}

/** When the round beside the warm start began; null when it is too old for the gate, or there was none. */
function roundWhenWarm(context: MigrationContext): number | null {
  const roundAtMs = handed.roundAtMs.peek(context)
  return roundAtMs !== undefined && isRecent(roundAtMs, context.now()) ? roundAtMs : null
}
