// A producer submits headers and data side by side, and its successor repeats what has not been confirmed. A header that is
// then on DA twice before its data stops the DA-included height of every full node (node.md: DA-included height). So evha stops
// a producer only while none of its headers is under way (docs/dev/decisions/0015).

import { duration } from '../../base/time-words.ts'
import { type NodeConfig, readConfig } from '../../evnode/config/config.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import { pauseDa, resumeDa } from '../../host/guard/member-guard.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { orNull, runCommand, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { readBlock } from '../blocks.ts'
import { heightOf } from '../head.ts'
import { counterOf, readProgress } from './progress.ts'

/** A wait for the moment of a stop. */
export interface LastWait {
  readonly timeoutMs: number
  look(): Promise<true | null>
  /** Tells the operator that the stop comes although the moment has not. */
  missed?(): void
}

/** What an attempt to pause a producer's submissions has achieved. */
export interface DaPause {
  /** When the pause began; null where the host cannot pause. */
  readonly atMs: number | null
}

/** Who learns what a producer has submitted: its followers read DA, and a single sequencer's store gets marks from evha. */
export type Heirs = 'followers' | { readonly renewMarks: () => Promise<boolean> }

type Pace = Pick<NodeConfig, 'daBatchMs' | 'daBlockTimeMs' | 'blockTimeMs' | 'lazyMode'>

/** The host ends a pause after 60 s (guard-pause-da.sh). The node must have got its signal by then. */
export const pauseLastsMs = 55_000
/** From the last look to the pause or the stop. */
const actsMs = 1_500
/** A follower that polls DA has read it after one DA block, and this time. */
const readsMs = 2_000
/** The followers' DA nodes may be late. They get so much of the pause. */
const readsMaxMs = 35_000
/** The node counts empty blocks as submitted only now and then. More blocks than these are taken to have transactions. */
const emptyBlocksMax = 30

/** The longest wait for a rest, in blocks of DA. A submission takes one or two. */
const restWithinDaBlocks = 4

/** Watches the submissions of one producer. After each submission of headers the node rests for its batch delay. */
class Submissions {
  readonly #context: CommonContext
  readonly #host: Host
  readonly #config: Pace
  #headers = Number.POSITIVE_INFINITY
  #head = 0
  #emptyUpTo = 0
  /** When DA was seen to confirm headers, and the head at that time. */
  #confirmed = { atMs: Number.NEGATIVE_INFINITY, head: 0 }

  constructor(context: CommonContext, host: Host, config: Pace) {
    this.#context = context
    this.#host = host
    this.#config = config
  }

  /** Whether a repeated header could still come before its data. A producer that does not answer cannot be waited for. */
  async isAtRisk(): Promise<boolean> {
    const [context, host] = [this.#context, this.#host]
    const [headers, data] = await Promise.all([
      counterOf(context, host, counterKeys.submitted),
      counterOf(context, host, counterKeys.submittedData),
    ])
    const head = await orNull(context, () => heightOf(context, host))
    if (headers === null || data === null || head === null) return false
    if (headers > this.#headers) this.#confirmed = { atMs: context.now(), head }
    this.#headers = headers
    this.#head = head
    return headers < head && this.#hasTransactions(Math.max(data, this.#emptyUpTo), head)
  }

  /** Whether no header will be sent during the next `actsMs`. */
  async rests(): Promise<boolean> {
    const { daBatchMs, blockTimeMs, lazyMode } = this.#config
    if (this.#context.now() + actsMs < this.#confirmed.atMs + daBatchMs) return true
    if (!Number.isFinite(daBatchMs)) return true
    if (lazyMode || this.#headers === 0) return false
    // The rest began after the last submitted block was made.
    const [last, head] = await Promise.all([this.#block(this.#headers), this.#block(this.#head)])
    return last !== null && head !== null && head.timeMs + blockTimeMs + actsMs < last.timeMs + daBatchMs
  }

  get wasJustConfirmed(): boolean {
    return this.#confirmed.head > 0
  }

  /** Followers learn of a submission with the next block that is begun. */
  get isKnownToFollowers(): boolean {
    return this.#head > this.#confirmed.head + 1
  }

  #block(height: number) {
    return orNull(this.#context, () => readBlock(this.#context, this.#host, height))
  }

  async #hasTransactions(above: number, head: number): Promise<boolean> {
    if (head - above > emptyBlocksMax) return true
    for (let height = above + 1; height <= head; height++) {
      if (((await this.#block(height))?.transactionCount ?? 0) > 0) return true
      this.#emptyUpTo = height
    }
    return false
  }
}

/** A producer whose configuration evha cannot read is taken to have the node's defaults. */
const paceOf = async (context: CommonContext, producer: Host): Promise<Pace> =>
  (await orNull(context, () => configOn(context, producer))) ?? readConfig('')

const withoutRest = (context: CommonContext, producer: Host, timeoutMs: number) =>
  context.tell(
    `${producer.spec.name} has had headers on their way to DA for ${duration(timeoutMs)}, and evha waits no longer. The next leader may publish them a second time, which can stop finality on full nodes; run \`evha check RUNBOOK\` afterwards`,
  )

/**
 * Waits for a rest between two submissions of headers, and keeps the producer from submitting until it has stopped. It goes on
 * making blocks, and its followers read DA meanwhile. `lastly` must come right before the stop. It ends at once while the
 * pause lasts, and else at the next rest. With `earlier`, a step before this one has tried the pause already.
 */
export async function pauseSubmissions(
  context: NodesContext,
  producer: Host,
  heirs: Heirs,
  earlier?: DaPause,
): Promise<DaPause & { readonly lastly: LastWait }> {
  if (!context.dryRun) return pauseAtRest(context, producer, await paceOf(context, producer), heirs, earlier)
  if (earlier === undefined) await runCommand(context, producer, pauseDa(producer.spec))
  return { atMs: context.now(), lastly: { timeoutMs: 0, look: () => Promise.resolve(true) } }
}

/** The producers that this process has paused, and until when it relies on that. */
const pausedHosts = new WeakMap<Host['remote'], number>()

export const isPaused = (context: CommonContext, { remote }: Host): boolean =>
  context.now() < (pausedHosts.get(remote) ?? 0)

/** Ends the pause of a producer that does not stop after all. It never fails, because the pause ends anyway. */
export async function resumeSubmissions(context: CommonContext, producer: Host): Promise<void> {
  pausedHosts.delete(producer.remote)
  await orNull(context, () => runCommand(context, producer, resumeDa(producer.spec)))
}

/** Runs work that pauses a producer and stops it. If the work fails or is interrupted, the pause ends at once. */
export async function resumingOnFailure<T>(context: NodesContext, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (thrown) {
    const uninterrupted = { ...context, signal: new AbortController().signal }
    const paused = context.nodes.filter(({ remote }) => pausedHosts.has(remote))
    await Promise.allSettled(paused.map((host) => resumeSubmissions(uninterrupted, host)))
    throw thrown
  } finally {
    for (const { remote } of context.nodes) pausedHosts.delete(remote)
  }
}

/** A leader never reads DA, so its successor must have included all that was submitted. */
async function awaitReaders(context: NodesContext, producer: Host, untilMs: number): Promise<void> {
  const submitted = (await readProgress(context, producer))?.submitted ?? 0
  const followers = context.nodes.filter(({ spec }) => spec.name !== producer.spec.name)
  await until(context, { timeoutMs: untilMs - context.now(), everyMs: 500 }, async () => {
    const heights = await Promise.all(followers.map((host) => counterOf(context, host, counterKeys.included)))
    const known = heights.filter((height) => height !== null)
    return known.length === 0 || Math.max(...known) >= submitted || null
  })
}

export async function pauseAtRest(
  context: NodesContext,
  producer: Host,
  config: Pace,
  heirs: Heirs,
  earlier?: DaPause,
): Promise<DaPause & { readonly lastly: LastWait }> {
  const hasFollowers = heirs === 'followers'
  /** True when the store would keep all that is submitted now. */
  const renew = async () => hasFollowers || (await orNull(context, heirs.renewMarks)) === true
  const submissions = new Submissions(context, producer, config)
  const timeoutMs = restWithinDaBlocks * config.daBlockTimeMs
  const missed = () => withoutRest(context, producer, timeoutMs)
  const submitted = () => counterOf(context, producer, counterKeys.submitted)
  let submittedAtPause: number | null = null
  async function pause(): Promise<DaPause> {
    const rest = await until(
      context,
      { timeoutMs, everyMs: 100 },
      async () =>
        !(await submissions.isAtRisk()) ||
        submissions.wasJustConfirmed ||
        (await submissions.rests()) ||
        null,
    )
    // The pause also refuses evha's own questions to DA, if evha logs in as the node's user.
    await renew()
    const atMs = context.now()
    const paused = await orNull(context, () => runCommand(context, producer, pauseDa(producer.spec)))
    if (paused?.exitCode !== 0) return { atMs: null }
    pausedHosts.set(producer.remote, atMs + pauseLastsMs)
    submittedAtPause = await submitted()
    if (rest === null) missed()
    if (!hasFollowers) {
      await until(
        context,
        { timeoutMs: config.daBlockTimeMs, everyMs: 500 },
        async () => (await renew()) || null,
      )
      return { atMs }
    }
    await context.sleep(config.daBlockTimeMs + readsMs)
    await awaitReaders(context, producer, atMs + readsMaxMs)
    return { atMs }
  }
  const { atMs } = earlier ?? (await pause())
  /** The node may have a way to DA that the host does not know, or a firewall's reload may have removed the rules. */
  async function holds(): Promise<boolean> {
    if (atMs === null || context.now() >= atMs + pauseLastsMs) return false
    if (submittedAtPause === null || ((await submitted()) ?? 0) <= submittedAtPause) return true
    pausedHosts.set(producer.remote, 0)
    return false
  }
  async function look(): Promise<true | null> {
    if (await holds()) return true
    const isRest = async () =>
      (!hasFollowers || submissions.isKnownToFollowers) && (await submissions.rests())
    const isMoment = !(await submissions.isAtRisk()) || (await isRest())
    await renew()
    return isMoment || null
  }
  return { atMs, lastly: { timeoutMs, look, missed } }
}

/** Carries out the wait. `meanwhile` runs before each inspection. */
export async function awaitMoment(
  context: CommonContext,
  { timeoutMs, look, missed }: LastWait,
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const seen = await until(context, { timeoutMs, everyMs: 20 }, async () => {
    await meanwhile?.()
    return look()
  })
  if (seen === null) missed?.()
}
