import { advice, cited } from '../base/advice.ts'
import { duration } from '../base/time-words.ts'
import { readBlock } from '../chain/blocks.ts'
import {
  awaitMoment,
  type DaPause,
  type LastWait,
  pauseSubmissions,
  resumingOnFailure,
} from '../chain/da/before-stop.ts'
import { heightOf } from '../chain/head.ts'
import { leaderAmong } from '../chain/leader.ts'
import { defaultScrapeIntervalMs } from '../evnode/config/config.ts'
import { holdsForNodes } from '../runbook/traffic.ts'
import { orNull, stuck, until } from '../step-kit/run-command.ts'
import type { Host, NodesContext } from '../step-kit/step.ts'
import { tellProxies } from './proxies.ts'
import { holdMs, lateMs, type Pace, queuedAfterMs, single } from './proxy-config.ts'
import { askProxy, countFor, holdAt, type ProxyStatus, releaseAt } from './proxy-socket.ts'

/** What is about to stop. */
export interface Stopping {
  /** Members, or `single` for the source as the single sequencer. */
  readonly who: readonly Host[] | typeof single
  readonly pace: Pace
  /**
   * `next`: the first block that can have the last transaction; the caller then reads the queue in the store. `empty`: a
   * block without transactions, which shows that the queue is empty.
   */
  readonly until: 'next' | 'empty'
  /** Their execution clients stop too. */
  readonly withClients?: boolean
  /** The nodes must stop in any case, so a proxy that fails is only reported. */
  readonly insists?: boolean
  /** An earlier step has tried to pause the producer's submissions to DA. */
  readonly daPause?: DaPause | undefined
  /** For the single sequencer, whose store is to keep finality. */
  readonly renewMarks?: () => Promise<boolean>
  /** What must be true at the very moment of the stop. evha waits for it last, and stops after the time in any case. */
  readonly lastly?: LastWait
}

/** For `who`. A member that is silent now may be back by the stop, and would accept held requests when it is elected. */
export const runningFirst = (running: readonly Host[], all: readonly Host[]): Host[] => [
  ...new Set([...running, ...all]),
]

/** The hold begins this much earlier than it must, for the way to the proxy. */
const wayMs = 100
/** A request that takes longer is a subscription or a slow query, not a transaction. */
const underWayMaxMs = 2_000
/** A queue that is not empty after so many blocks is filled past the proxies. */
const blocksMax = 6
/** On a slower chain the wait for the best moment would spend the budget of the window. */
const timedBlockMaxMs = 3_000

/** How long the producer usually runs on before its stop, at most. */
export const sealingMs = (pace: Pace): number =>
  queuedAfterMs(pace) + pace.blockTimeMs * (pace.blockTimeMs > timedBlockMaxMs ? 1 : 3)

/** The intake that a crash of the producer loses: what it has accepted and not sealed. */
export const unsealedMs = ({ scrapeIntervalMs = defaultScrapeIntervalMs, blockTimeMs }: Pace): number =>
  scrapeIntervalMs + blockTimeMs

const holds = ({ runbook: { traffic } }: NodesContext, { withClients }: Stopping) =>
  withClients === true ? traffic.route !== null : holdsForNodes(traffic)

/** The wallets' proxy knows the single sequencer's client by the name of its host. */
function namesOf({ runbook, source }: NodesContext, who: Stopping['who'], withClients = false): string[] {
  if (who !== single) return who.map(({ spec }) => spec.name)
  return withClients && runbook.traffic.route?.forWallets ? [single, source.spec.name] : [single]
}

/**
 * Holds new requests for the nodes that are about to stop, and returns right after the block with the last transaction
 * that they have accepted. The hold ends by itself after `holdMs`, so the stop must follow at once. Held requests go to
 * the next producer, without evha. Holds nothing without a route.
 */
export async function holdAndSeal(context: NodesContext, stopping: Stopping): Promise<void> {
  const isHeld = holds(context, stopping)
  // The run reports the proxies' counters also without a hold. `seenUsers` names a proxy that does not answer.
  if (!isHeld) await tellProxies(context, countFor(context.run), () => undefined)
  const lastly = await pauseDaBeforeStop(context, stopping)
  if (!isHeld) {
    // The sequencer may never store its last block, so its WebSockets are closed first.
    if (context.runbook.traffic.route !== null && stopping.who === single)
      await new Hold(context, stopping).begin()
    if (lastly !== undefined) await awaitMoment(context, lastly)
    return
  }
  const hold = new Hold(context, stopping)
  const producer = hold.producerIn(await hold.tell(countFor(context.run)))
  const head = producer === undefined ? null : await headOn(context, producer)
  if (producer === undefined || head === null) {
    await hold.begin()
    // A client answers also without its node.
    if (context.runbook.traffic.route?.forWallets && !context.dryRun)
      await queued(context, hold, stopping.pace)
  } else {
    await bestMoment(context, producer, head, stopping.pace)
    await hold.begin()
    await queued(context, hold, stopping.pace)
    // The other clients have its transactions by now, and keep taking more.
    const isShared =
      context.runbook.traffic.route?.forWallets &&
      stopping.who !== single &&
      stopping.who.length < context.runbook.nodes.length
    if (!isShared) await sealed(context, hold, producer, stopping)
  }
  if (lastly !== undefined) await awaitMoment(context, lastly, () => hold.keep())
  await hold.keep()
}

/** Pauses the producer's submissions to DA. Returns what is still to wait for at the moment of the stop. */
async function pauseDaBeforeStop(
  context: NodesContext,
  { who, lastly, daPause, renewMarks = () => Promise.resolve(true) }: Stopping,
): Promise<LastWait | undefined> {
  const producer = who === single ? context.source : await leaderAmong(context, who)
  if (producer === undefined) return lastly
  const heirs = who === single ? { renewMarks } : 'followers'
  const { atMs, lastly: rest } = await pauseSubmissions(context, producer, heirs, daPause)
  if (lastly === undefined) return rest
  if (atMs !== null) {
    // Nothing is submitted any more, so what is true now stays true, and no user waits for it.
    await awaitMoment(context, lastly)
    return rest
  }
  return {
    ...rest,
    timeoutMs: Math.max(rest.timeoutMs, lastly.timeoutMs),
    look: async () => (await rest.look()) && lastly.look(),
  }
}

/** The same for the plan of a step; nothing without a route. */
export const holdInWords = ({ traffic }: NodesContext['runbook']): string[] =>
  traffic.route === null || traffic.route.forWallets
    ? []
    : [
        `hold new requests at the proxies (${traffic.route.proxies.join(', ')}), and wait until the accepted transactions are in a block`,
      ]

/** Ends a hold before its time. Never fails, because the hold ends anyway. */
export async function release(
  context: NodesContext,
  who: Stopping['who'],
  withClients?: boolean,
): Promise<void> {
  await tellProxies(
    context,
    (spec, chain) => releaseAt(spec, chain, namesOf(context, who, withClients)),
    (why) => context.tell(`${why}; a hold there ends by itself within ${duration(holdMs)}`),
  )
}

/** Runs `work`, which stops or restarts the nodes, while their intake is held and sealed. */
export async function withoutIntake<T>(
  context: NodesContext,
  stopping: Stopping,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await resumingOnFailure(context, async () => {
      await holdAndSeal(context, stopping)
      return work()
    })
  } finally {
    if (!context.signal.aborted) await release(context, stopping.who, stopping.withClients)
  }
}

/** Runs `work` after the wallets have left this member's execution client. */
export const withWalletsAway = <T>(context: NodesContext, host: Host, work: () => Promise<T>): Promise<T> =>
  context.runbook.traffic.route?.forWallets
    ? withoutIntake(
        context,
        { who: [host], pace: { blockTimeMs: 1 }, until: 'next', withClients: true, insists: true },
        work,
      )
    : work()

/** Within `withoutIntake`, after the stop: renews the hold until the wait is over. */
export async function holdUntil(
  context: NodesContext,
  stopping: Stopping,
  { timeoutMs, look }: LastWait,
): Promise<void> {
  if (holds(context, stopping)) await new Hold(context, { ...stopping, insists: true }).wait(timeoutMs, look)
}

/** A producer whose host does not answer has nothing to seal that evha could wait for. */
const headOn = (context: NodesContext, producer: Host) => orNull(context, () => heightOf(context, producer))

/** Waits until a hold would end just before a block, so that no user waits a block time for nothing. */
async function bestMoment(context: NodesContext, producer: Host, head: number, pace: Pace): Promise<void> {
  const { blockTimeMs } = pace
  if (blockTimeMs > timedBlockMaxMs) return
  const risen = await until(context, { timeoutMs: blockTimeMs + lateMs, everyMs: 20 }, async () =>
    ((await headOn(context, producer)) ?? 0) > head ? true : null,
  )
  if (risen !== null) await context.sleep(blockTimeMs - ((queuedAfterMs(pace) + wayMs) % blockTimeMs))
}

/** Waits until the requests that passed before the hold are in the producer's queue. */
async function queued(context: NodesContext, hold: Hold, pace: Pace): Promise<void> {
  if (!hold.wasIdle)
    await hold.wait(underWayMaxMs, async () => (hold.isIdle(await hold.tell(askProxy)) ? true : null))
  const queuedAtMs = context.now() + queuedAfterMs(pace)
  await hold.wait(queuedAfterMs(pace), () => Promise.resolve(context.now() >= queuedAtMs || null))
}

/** A lazy chain makes a block at once when it has a transaction, so it has none when no block comes. */
async function sealed(
  context: NodesContext,
  hold: Hold,
  producer: Host,
  { pace, until: which }: Stopping,
): Promise<void> {
  let height = (await headOn(context, producer)) ?? 0
  for (let blocks = 0; blocks < blocksMax; blocks++) {
    const before = height
    const next = await hold.wait(2 * pace.blockTimeMs + 1_000, async () => {
      const now = (await headOn(context, producer)) ?? 0
      return now > before ? now : null
    })
    if (next === null || which === 'next') return
    if ((await orNull(context, () => readBlock(context, producer, next)))?.transactionCount === 0) return
    height = next
  }
  context.tell(
    `${producer.spec.name} still gets transactions while the proxies hold theirs; those that are not in a block when it stops are lost`,
  )
}

/** One hold at all proxies. It is renewed while evha waits. */
class Hold {
  readonly #context: NodesContext
  readonly #stopping: Stopping
  readonly #names: readonly string[]
  #renewedMs = 0
  /** No request was under way when the hold began. */
  wasIdle = false

  constructor(context: NodesContext, stopping: Stopping) {
    this.#context = context
    this.#stopping = stopping
    this.#names = namesOf(context, stopping.who, stopping.withClients)
  }

  tell(command: Parameters<typeof tellProxies>[1]): Promise<ProxyStatus[]> {
    const without = (why: string) =>
      this.#context.tell(`${why}; transactions that come through that proxy may be lost`)
    return tellProxies(this.#context, command, this.#stopping.insists === true ? without : undefined)
  }

  /** The source counts in any case, because a proxy may have missed one answer of it. */
  producerIn(seen: readonly ProxyStatus[]): Host | undefined {
    const { who } = this.#stopping
    if (this.#context.dryRun) return undefined
    if (who === single) return this.#context.source
    const open = seen.flatMap((one) => one.open)
    return open.length === 0 && seen.length > 0 ? who[0] : who.find(({ spec }) => open.includes(spec.name))
  }

  isIdle(seen: readonly ProxyStatus[]): boolean {
    return seen.every(({ underWay }) => this.#names.every((name) => (underWay[name] ?? 0) === 0))
  }

  async begin(): Promise<void> {
    this.#renewedMs = this.#context.now()
    this.wasIdle = this.isIdle(await this.tell((spec, chain) => holdAt(spec, chain, this.#names)))
  }

  /** Leaves most of the hold's time for the stop. Throws when the hold may have ended, as after a sleep of the workstation. */
  async keep(): Promise<void> {
    const ageMs = this.#context.now() - this.#renewedMs
    if (ageMs >= holdMs && this.#stopping.insists !== true)
      throw stuck(
        `the hold at the proxies ended after ${duration(holdMs)}, before the last transactions were in a block; evha has stopped no node`,
        advice`${cited('resume')} tries again`,
      )
    if (ageMs >= holdMs / 4) await this.begin()
  }

  async wait<T>(timeoutMs: number, look: () => Promise<T | null>): Promise<T | null> {
    return until(this.#context, { timeoutMs, everyMs: 20 }, async () => {
      await this.keep()
      return look()
    })
  }
}
