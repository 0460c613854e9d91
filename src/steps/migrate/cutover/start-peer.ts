import { type Starting, start } from '../../../cluster/start.ts'
import { clientOf } from '../../../evm/execution.ts'
import { warmUpUnit } from '../../../evm/warm-up/place.ts'
import type { MemberStart } from '../../../host/systemd/start-member.ts'
import type { NodeStart } from '../../../step-kit/facts.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { filesOf } from '../tried-files.ts'

/**
 * The first inspection comes after a part of the time that the trial start took. Only a part, because there all hosts start at once
 * and here a few do: on two cores a third of that time was seen.
 */
const firstPollShare = 0.25
/** The real node is up after 0.25 s at the earliest. A longer wait, after a trial on a busy host, would make the chain wait too. */
const firstPollMaxMs = 200

export type PeerStart = Pick<MemberStart, 'permit' | 'stamp'>

/** How the migration starts a member: never beside the full node that warmed up its execution client. */
export const startingOf = (context: MigrationContext, peer: Host, options: PeerStart = {}): Starting => ({
  ...options,
  restore: filesOf.member,
  ...(clientOf(context, peer) === null ? {} : { beside: warmUpUnit(peer.spec) }),
  openingMs: context.facts.weighCutover?.opening?.ms ?? 0,
  daAnswerMs: context.facts.weighCutover?.daAnswerMs ?? 0,
  firstPollMs: Math.min(firstPollMaxMs, (context.facts.smoke?.startMs[peer.spec.name] ?? 0) * firstPollShare),
})

/** Starts a member and waits until its Raft part has started from the directory that was kept. */
export const startPeer = (
  context: MigrationContext,
  peer: Host,
  options: PeerStart = {},
): Promise<NodeStart> => start(context, peer, startingOf(context, peer, options))
