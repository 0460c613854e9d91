import { lazyMs, lazyWords } from '../../../chain/lazy.ts'
import { awaitFirstQuorum, type QuorumWait, quorumAbove } from '../../../cluster/first-quorum.ts'
import { daWaitMs } from '../../../cluster/start.ts'
import { deadManFiles } from '../../../host/dead-man/place.ts'
import { givePermit } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import { onEach, runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, soonMs } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { hostsNamed } from '../members.ts'
import { filesOf } from '../tried-files.ts'
import { startPeer } from './start-peer.ts'

/** Starts the peer that completes the quorum, and waits for the first block of the cluster. The downtime ends here. */
export const startQuorum: MigrationStep<'startQuorum'> = {
  name: 'startQuorum',
  plan: ({ quorum }) => [
    `start one more peer: ${quorum} members are a majority, so they elect a leader and make blocks`,
  ],
  apply: async (context) => {
    // Once a majority has the commit in its journal, the way forward no longer needs the source.
    await context.journalKept()
    const last = await startOneMore(context)
    await keepWarmPeersUp(context)
    await awaitFirstBlock(context)
    return last
  },
  verify: async (context, measured) => {
    const wait = firstBlockWait(context)
    const above = await quorumAbove(context, { ...wait, timeoutMs: soonMs })
    if (above === null) return notYet(`no majority has block ${wait.above + 1} yet`)
    const last = measured?.last ?? lastStarted(context)
    const { startedAtMs = 0, startedHereMs } = measured ?? {}
    return done({
      quorum: above,
      last,
      startedAtMs,
      ...(startedHereMs === undefined ? {} : { startedHereMs }),
    })
  },
  irreversible: 'the cluster may have produced a block from the moment its quorum ran',
  keepsJournal: 'beside',
}

/**
 * Starts the peer that completes the quorum: the first with proved content that is not warm, or the next one when it
 * fails. When none is left, the source joins through its dead-man, because nothing puts that off any more.
 */
async function startOneMore(
  context: MigrationContext,
): Promise<Pick<MigrationFacts['startQuorum'], 'last' | 'startedAtMs' | 'startedHereMs'>> {
  const { equal } = fact(context, 'proveEqual')
  const { warm } = fact(context, 'warmPeers')
  const candidates = hostsNamed(context, equal).filter((peer) => !warm.includes(peer.spec.name))
  let why = 'no other peer has the same content'
  for (const peer of candidates) {
    try {
      const started = await startPeer(context, peer, { permit: 'durable' })
      const { startedAtMs, startedHereMs } = started
      return { last: peer.spec.name, startedAtMs, ...(startedHereMs === undefined ? {} : { startedHereMs }) }
    } catch (thrown) {
      context.signal.throwIfAborted()
      why = thrown instanceof Error ? thrown.message : String(thrown)
      context.tell(`${peer.spec.name} did not start (${why}); trying the next peer`)
    }
  }
  const { source } = context
  if (!(await joinsByItself(context))) throw stuck(`no further peer started, so there is no majority: ${why}`)
  context.tell(`no further peer started: ${source.spec.name} joins by itself to make a majority`)
  return { last: source.spec.name, startedAtMs: 0 }
}

/** Its dead-man is still armed or has already made it a member; after the commit nothing else starts its unit. */
async function joinsByItself(context: MigrationContext): Promise<boolean> {
  const { source } = context
  return (
    (await fileExists(context, source, deadManFiles(source.spec).armed)) || (await isUnitUp(context, source))
  )
}

/**
 * Makes the permits of the warm peers durable. The last start does not wait for this, because the warm peers run with their
 * present permits; a durable one counts at their next start. Their units are not enabled yet, so they could not start by
 * themselves before that.
 */
async function keepWarmPeersUp(context: MigrationContext): Promise<void> {
  await onEach(hostsNamed(context, fact(context, 'warmPeers').warm), async (peer) => {
    await runOk(context, peer, givePermit(peer.spec, 'raft', 'durable'))
    await restartIfDown(context, peer)
  })
}

/** Restarts a warm node that went down while evha was gone. */
async function restartIfDown(context: MigrationContext, peer: Host): Promise<void> {
  if (context.dryRun) return
  if (!(await isUnitUp(context, peer))) await startPeer(context, peer)
}

async function awaitFirstBlock(context: MigrationContext): Promise<void> {
  const lazyNote = lazyWords(context)
  if (lazyNote !== '') context.tell(lazyNote)
  await awaitFirstQuorum(context, firstBlockWait(context), filesOf.member)
}

/**
 * Block N+1 on a quorum takes 3 to 5 s from the last start and up to 30 s of P2P wait (node.md: Boot times, P2P wait);
 * a lazy chain's interval comes on top.
 */
const firstBlockTimeoutMs = 90_000

const firstBlockWait = (context: MigrationContext): QuorumWait => ({
  // When no peer could be started, the source completes the quorum.
  members: [...hostsNamed(context, fact(context, 'proveEqual').equal), context.source],
  above: fact(context, 'stopSource').height,
  timeoutMs: firstBlockTimeoutMs + lazyMs(context) + daWaitMs(context.facts.weighCutover?.daAnswerMs),
})

/** After a crash nobody saw the start, so this names the first peer that it would have tried. */
function lastStarted(context: MigrationContext): string {
  const { warm } = fact(context, 'warmPeers')
  return fact(context, 'proveEqual').equal.find((name) => !warm.includes(name)) ?? ''
}
