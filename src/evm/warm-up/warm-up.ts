import { median } from '../../base/median.ts'
import type { WarmedUp } from '../../step-kit/facts.ts'
import { onEach, until } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Verdict } from '../../step-kit/step.ts'
import { eventsSinceStart } from '../client-log.ts'
import { clientOf } from '../execution.ts'
import { distances } from './distances.ts'
import { removeFullNode } from './end.ts'
import type { WarmUpContext } from './facts.ts'
import { dropHalfFilled, fillStores, withoutStore } from './fill.ts'
import { installFullNodes, planFullNodes } from './install.ts'
import { type Pace, paceInLog } from './pace.ts'
import { fullNodeOf } from './place.ts'
import { behind, Following, followingText } from './progress.ts'
import { restartStalled, startFullNodeOn } from './stall-detection.ts'

const pollEveryMs = 1_000
const verifyTimeoutMs = 60_000
/** The chain moves on during a look, and a block needs time to arrive. */
const nearMs = 1_000
const nearBlocks = 2

/** A client counts as warm when it is at most this many blocks behind. */
const nearEnough = (blockTimeMs: number) => nearBlocks + Math.ceil(nearMs / Math.max(1, blockTimeMs))

/** True on a chain whose nodes drive execution clients. */
export const hasClients = (context: WarmUpContext) => clientOf(context, context.source) !== null

/**
 * The warm-up of an EVM chain's peers. Each runs a plain full node beside its seed, which follows the live sequencer
 * and drives that host's client, so that every client is at the head when the gate opens. It is part of seeding,
 * because a client's data is half of a seed, and shares its precheck: no peer's member runs. On other chains it does
 * nothing.
 */
export const warmUp = {
  plan: ({ peers, source }: WarmUpContext): readonly string[] => [
    `on ${peers.map(({ spec }) => spec.name).join(', ')}: start a plain full node (no key, no Raft, a home and a unit of its own) that follows ${source.spec.name} and drives the execution client there, until all clients are at the head`,
  ],

  /** Installs what is missing and starts the full nodes that need no seed, while the data is still being copied. */
  begin: async (context: WarmUpContext): Promise<void> => {
    await installFullNodes(context, await planFullNodes(context))
    const waiting = await withoutStore(context)
    await onEach(
      context.peers.filter((peer) => !waiting.includes(peer)),
      (peer) => startFullNodeOn(context, peer),
    )
  },

  /**
   * After the copy: starts the others, and waits until every client is near the head. There is no time limit as long as
   * they make progress.
   */
  follow: async (context: WarmUpContext): Promise<WarmedUp> => {
    if (context.dryRun) return { msPerBlock: null, heads: {} }
    const { blockTimeMs } = fact(context, 'check')
    await startFilled(context, await withoutStore(context))
    const following = followingAll(context)
    const filled = new Set<Host>()
    for (;;) {
      context.signal.throwIfAborted()
      const far = await farOnes(context, following)
      if (far.length === 0) break
      context.passing(followingText(following, blockTimeMs))
      const stale = await restartStalled(context, far, { following, filled })
      await startFilled(context, stale)
      for (const peer of stale) {
        filled.add(peer)
        following.set(peer.spec.name, new Following(context.now()))
      }
      await context.sleep(pollEveryMs)
    }
    const paces = await pacesOf(context, following)
    // A replay always takes some time.
    const whole = (ms: number) => (paces.length === 0 ? null : Math.max(1, Math.round(ms)))
    return {
      msPerBlock: whole(Math.max(...paces.map(({ slowMs }) => slowMs))),
      usualMsPerBlock: whole(median(paces.map(({ usualMs }) => usualMs))),
      heads: Object.fromEntries([...following].map(([name, one]) => [name, one.last?.client ?? 0])),
    }
  },

  /**
   * Reads only. Every full node must be up and its client near the head. It looks repeatedly, because the chain moves
   * on meanwhile.
   */
  verify: async (context: WarmUpContext, measured?: WarmedUp): Promise<Verdict<WarmedUp>> => {
    if (measured === undefined) return notYet('the execution clients were not seen at the head yet')
    const following = followingAll(context)
    let far: Host | undefined
    const near = await until(context, { timeoutMs: verifyTimeoutMs, everyMs: pollEveryMs }, async () => {
      ;[far] = await farOnes(context, following)
      return far === undefined ? true : null
    })
    if (near !== null || far === undefined) return done(measured)
    const { name } = far.spec
    const last = following.get(name)?.last
    return notYet(
      last === undefined || last === null
        ? `${name}: its execution client was not seen`
        : `${name}: its execution client is ${behind(last)} blocks behind the head`,
    )
  },

  /** Ends the full nodes and removes their units and homes; safe when there are none. */
  undo: async (context: WarmUpContext): Promise<void> => {
    await dropHalfFilled(context)
    await onEach(context.peers, (peer) => removeFullNode(context, peer))
  },
}

/** While a gate waits: restarts full nodes that went down, and waits for their clients. */
export async function keepWarm(context: WarmUpContext): Promise<WarmedUp> {
  const before = context.facts.weighCutover?.warmedUp ?? fact(context, 'seedData').warmedUp
  const isWarm = async () => context.dryRun || (await farOnes(context, followingAll(context))).length === 0
  if (before !== undefined && (await isWarm())) return before
  context.tell('waiting until the execution clients are at the head again; the chain runs')
  await warmUp.begin(context)
  const again = await warmUp.follow(context)
  const pace = again.msPerBlock === null ? before : again
  return {
    ...again,
    msPerBlock: pace?.msPerBlock ?? null,
    usualMsPerBlock: pace?.usualMsPerBlock ?? pace?.msPerBlock ?? null,
  }
}

/**
 * The pace of each peer that caught up, from its full node's log to the millisecond, or from the looks once a second.
 */
async function pacesOf(
  context: WarmUpContext,
  following: ReadonlyMap<string, Following>,
): Promise<readonly Pace[]> {
  const { blockTimeMs } = fact(context, 'check')
  const paces = await onEach(context.peers, async (peer) => {
    const logged = paceInLog(await eventsSinceStart(context, fullNodeOf(peer)), blockTimeMs)
    const followed = following.get(peer.spec.name)?.msPerBlock() ?? null
    return logged ?? (followed === null ? null : { usualMs: followed, slowMs: followed })
  })
  return Object.values(paces).filter((pace) => pace !== null)
}

async function startFilled(context: WarmUpContext, peers: readonly Host[]): Promise<void> {
  await fillStores(context, peers)
  await onEach(peers, (peer) => startFullNodeOn(context, peer))
}

const followingAll = ({ peers, now }: WarmUpContext) =>
  new Map(peers.map(({ spec }) => [spec.name, new Following(now())]))

/** Looks once; returns the peers whose client is not near the head. */
async function farOnes(
  context: WarmUpContext,
  following: ReadonlyMap<string, Following>,
): Promise<readonly Host[]> {
  const near = nearEnough(fact(context, 'check').blockTimeMs)
  const seen = await distances(context)
  for (const [name, distance] of Object.entries(seen)) following.get(name)?.saw(distance)
  return context.peers.filter(({ spec }) => {
    const one = seen[spec.name]
    return one === undefined || one.node === null || one.client === null || behind(one) > near
  })
}
