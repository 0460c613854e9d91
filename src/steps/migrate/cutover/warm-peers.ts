import { offlineHeight } from '../../../chain/offline-height.ts'
import { type Queued, queuedTransactions } from '../../../chain/queue.ts'
import { begin, seenUp } from '../../../cluster/start.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { disarmDeadMan, keyOf } from '../../../host/dead-man/commands.ts'
import { storeTree } from '../../../host/files/tree.ts'
import { syncStore } from '../../../host/transfer/store.ts'
import type { NodeStart } from '../../../step/facts.ts'
import { onEach, runOk, stuck } from '../../../step/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { handed } from './handovers.ts'
import { measureOnce } from './round.ts'
import { startingOf } from './start-peer.ts'

/** The peers that are started before the point of no return: one less than a quorum, all with proved content. */
export function warmSet(context: MigrationContext): Host[] {
  const { equal } = fact(context, 'proveEqual')
  return context.peers.filter((peer) => equal.includes(peer.spec.name)).slice(0, context.quorum - 1)
}

/** The peers that run nothing before the decision: their dead-man switches have nothing to end. */
function resting(context: MigrationContext): Host[] {
  const warm = warmSet(context)
  return context.peers.filter((peer) => !warm.includes(peer))
}

export const warmPeers: MigrationStep<'warmPeers'> = {
  name: 'warmPeers',
  plan: ({ quorum }) => [
    `start ${quorum - 1} peers in Raft mode, with permits that do not survive a reboot; they are not a quorum and produce nothing`,
    "read the height of a copy that is not running: it must end with the last block in the sequencer's log",
    'disarm the dead-man switches of the other peers for good: no node runs there before the decision, and none may be stopped after it',
  ],
  apply: async (context) => {
    handed.roundAtMs.take(context)
    const queued = handed.queued.peek(context) ?? queuedTransactions(context, context.source)
    const begun = await beginAll(context)
    const up: Record<string, NodeStart> = {}
    const rounds = roundsMeanwhile(context, up)
    const seeUp = onEach(warmSet(context), async (peer) => {
      up[peer.spec.name] = await seenUp(context, peer, begun[peer.spec.name], warmStart(context, peer))
    })
    // The nodes were started first, because that takes longest.
    await Promise.all([seeUp, prepareDecision(context)]).finally(() => rounds.end())
    const roundAtMs = rounds.lastAtMs()
    if (roundAtMs !== null) handed.roundAtMs.give(context, roundAtMs)
    return { started: up, queued: refusingQueue(context, await queued) }
  },
  changesOnly: async (context) => {
    await beginAll(context)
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

const warmStart = (context: MigrationContext, peer: Host) =>
  startingOf(context, peer, { permit: 'volatile', stamp: fact(context, 'smoke').stamp })

const beginAll = (context: MigrationContext) =>
  onEach(warmSet(context), (peer) => begin(context, peer, warmStart(context, peer)))

const prepareDecision = (context: MigrationContext) =>
  Promise.all([
    // Every store must be on the disk by the decision; a clean stop leaves the application's state of the source unsynced.
    onEach(context.nodes, (host) => runOk(context, host, syncStore(storeTree(host.spec)))),
    // Nothing runs on the others before the decision, and one of them starts right after it.
    onEach(resting(context), (peer) =>
      runOk(context, peer, disarmDeadMan(peer.spec, keyOf(context), 'nothing')),
    ),
    seeHeight(context, resting(context)),
  ])

/**
 * With a route a second attempt can seal the queue, because it waits for an empty block. What is left after that came past
 * the proxies, so the gate only counts it.
 */
function refusingQueue(context: MigrationContext, queued: Queued): Queued {
  const { runbook, attempt, source } = context
  if (runbook.traffic.route === null || attempt > 1 || hasClients(context)) return queued
  if (typeof queued !== 'number' || queued === 0) return queued
  throw stuck(
    `${source.spec.name}: ${queued} transactions were still in its queue at the stop, and each member would run them again`,
    '`evha resume` makes the next attempt, which waits for an empty block before the stop',
  )
}

/** Pause between two rounds: the last one is recent when the warm nodes are up, and most starts share their host with only one. */
const roundPauseMs = 1_000

interface Rounds {
  /** When the last round began, epoch ms; null if there was none, or if something was wrong in it. */
  lastAtMs(): number | null
  /** Starts no further round. */
  end(): void
}

/**
 * Repeats the round over all hosts while the warm nodes start: the decision rests on it. A node that is not `up` yet is left
 * out, because its start waits for it anyway. If something is wrong, the gate measures again and says what.
 */
function roundsMeanwhile(context: MigrationContext, up: Readonly<Record<string, NodeStart>>): Rounds {
  const set = warmSet(context)
  const warm = {
    warm: set.map(({ spec }) => spec.name),
    started: up,
    isComing: (name: string) => up[name] === undefined,
  }
  let lastAtMs: number | null = null
  let isOver = false
  const rounds = async (): Promise<void> => {
    while (!isOver) {
      const beganMs = context.now()
      const held = await measureOnce(context, warm).then(
        () => true,
        () => false,
      )
      if (isOver) return
      lastAtMs = held ? beganMs : null
      await context.sleep(roundPauseMs)
    }
  }
  // Its sleep ends early with the step, and the start of the nodes reports that.
  rounds().catch(() => undefined)
  return {
    lastAtMs: () => lastAtMs,
    end: () => {
      isOver = true
    },
  }
}

/**
 * Asks a store for N, and throws if the stop named another one. Opening a database rewrites its files, so evha asks a proved
 * copy on a host that runs nothing before the decision. The source's own store stays as the stop left it.
 */
export async function seeHeight(context: MigrationContext, resting: readonly Host[]): Promise<void> {
  const { height } = fact(context, 'stopSource')
  const { equal } = fact(context, 'proveEqual')
  const copy = resting.findLast(({ spec }) => equal.includes(spec.name))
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
