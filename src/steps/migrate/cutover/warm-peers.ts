import { advice, cited } from '../../../base/advice.ts'
import { offlineHeight } from '../../../chain/offline-height.ts'
import { type Queued, queuedTransactions } from '../../../chain/queue.ts'
import { begin, seenUp } from '../../../cluster/start.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { disarmDeadMan, fencingToken } from '../../../host/dead-man/commands.ts'
import { storeTree } from '../../../host/files/tree.ts'
import { syncStore } from '../../../host/transfer/store.ts'
import type { NodeStart } from '../../../step-kit/facts.ts'
import { onEach, runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { beginRounds } from './background-rounds.ts'
import { handed } from './handovers.ts'
import { startingOf } from './start-peer.ts'

/** Starts one peer less than a quorum. These warm peers cannot elect a leader, so only one start is left after the commit. */
export const warmPeers: MigrationStep<'warmPeers'> = {
  name: 'warmPeers',
  plan: ({ quorum }) => [
    `start ${quorum - 1} peers as Raft members; they are no majority, so they make no blocks, and a reboot does not start them again`,
    "read the height of a copy that is not running: it must end with the last block in the sequencer's log",
    'disarm the dead-man switches of the other peers, whose nodes start only after the commit',
  ],
  apply: async (context) => {
    // The round of an earlier try must not count for this one.
    handed.roundAtMs.take(context)
    const counting = handed.queued.peek(context) ?? queuedTransactions(context, context.source)
    // The starts come first, because they take longest.
    const begun = await beginStarts(context)
    const started = await awaitStartsAndPrepareDecision(context, begun)
    const queued = await counting
    refuseLeftoverQueue(context, queued)
    return { started, queued }
  },
  changesOnly: async (context) => {
    await beginStarts(context)
    await prepareDecision(context)
  },
  verify: async (context, measured) => {
    const warm = warmSet(context)
    if (measured?.started === undefined) return notYet('evha did not see the start of the waiting nodes')
    // The round over all hosts comes next, and once more before the decision: it sees whether they stay up.
    const { started, queued } = measured
    return Promise.resolve(
      done({
        warm: warm.map((peer) => peer.spec.name),
        started,
        ...(queued === undefined ? {} : { queued }),
      }),
    )
  },
}

const beginStarts = (context: MigrationContext) =>
  onEach(warmSet(context), (peer) => begin(context, peer, warmStart(context, peer)))

/** The peers that are started before the point of no return: one less than a quorum, all with proved content. */
function warmSet(context: MigrationContext): Host[] {
  const { equal } = fact(context, 'proveEqual')
  return context.peers.filter((peer) => equal.includes(peer.spec.name)).slice(0, context.quorum - 1)
}

const warmStart = (context: MigrationContext, peer: Host) =>
  startingOf(context, peer, { permit: 'volatile', stamp: fact(context, 'smoke').stamp })

async function awaitStartsAndPrepareDecision(
  context: MigrationContext,
  begun: Awaited<ReturnType<typeof beginStarts>>,
): Promise<Record<string, NodeStart>> {
  const up: Record<string, NodeStart> = {}
  const rounds = beginRounds(context, warmSet(context), up)
  const allUp = onEach(warmSet(context), async (peer) => {
    up[peer.spec.name] = await seenUp(context, peer, begun[peer.spec.name], warmStart(context, peer))
  })
  await Promise.all([allUp, prepareDecision(context)]).finally(() => rounds.end())
  const roundAtMs = rounds.lastAtMs()
  if (roundAtMs !== null) handed.roundAtMs.give(context, roundAtMs)
  return up
}

const prepareDecision = (context: MigrationContext) =>
  Promise.all([
    // Every store must be on the disk by the decision; a clean stop leaves the application's state of the source unsynced.
    onEach(context.nodes, (host) => runOk(context, host, syncStore(storeTree(host.spec)))),
    // Nothing runs on the others before the decision, and one of them starts right after it.
    onEach(idlePeers(context), (peer) =>
      runOk(context, peer, disarmDeadMan(peer.spec, fencingToken(context), 'nothing')),
    ),
    confirmLastHeight(context, idlePeers(context)),
  ])

/** The peers that run nothing before the decision: their dead-man switches have nothing to end. */
function idlePeers(context: MigrationContext): Host[] {
  const warm = warmSet(context)
  return context.peers.filter((peer) => !warm.includes(peer))
}

/**
 * Asks a store for its last block, and throws if the stop named another one. Opening a database rewrites its files, so evha asks a proved
 * copy on a host that runs nothing before the decision. The source's own store stays as the stop left it.
 */
export async function confirmLastHeight(context: MigrationContext, idle: readonly Host[]): Promise<void> {
  const { height } = fact(context, 'stopSource')
  const { equal } = fact(context, 'proveEqual')
  const copy = idle.findLast(({ spec }) => equal.includes(spec.name))
  // The proof needs as many equal peers as a quorum has members, and one less is warm.
  if (copy === undefined)
    throw stuck('no idle peer has the same content, so evha cannot read the height of a copy')
  const stored = await offlineHeight(context, copy)
  if (context.dryRun || stored === height) return
  const { name } = context.source.spec
  throw stuck(
    `${name}: its last block was ${height}, but the same store on ${copy.spec.name} ends at block ${stored}`,
  )
}

/**
 * With a route a second attempt can empty the queue, because it waits for an empty block. What is left after that came past
 * the proxies, so the gate only counts it.
 */
function refuseLeftoverQueue(context: MigrationContext, queued: Queued): void {
  const { runbook, attempt, source } = context
  const isSealed = attempt > 1 || (typeof queued !== 'number' && queued.wasForeseen === true)
  if (runbook.traffic.route === null || isSealed || hasClients(context) || queued === 0) return
  throw stuck(
    typeof queued === 'number'
      ? `${source.spec.name}: ${queued} transactions were still in its queue at the stop, and each member would run them again`
      : `${source.spec.name}: its queue may still have transactions, which each member would run again. evha could not read it: ${queued.unknown}`,
    advice`${cited('resume')} makes the next attempt, which waits for an empty block before the stop`,
  )
}
