// A producer asks DA for its head before its first block, and waits a minute for the answer (node.md: DA at a start). A running
// one makes blocks without DA. So evha stops a chain by choice only while DA answers.

import { advice, cited } from '../base/advice.ts'
import { duration } from '../base/time-words.ts'
import type { DaRoute } from '../evnode/config/da-route.ts'
import { isUntrusted, wordsOf } from '../evnode/da.ts'
import { configOn } from '../host/systemd/started-node.ts'
import { orNull, stretched, stuck } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { daHostPort } from './da/outlook.ts'
import { answersPastPause } from './da/post-on-host.ts'
import { type DaContext, daBy, ownRoute } from './da/route.ts'

/** The nodes that are to make the first block after a stop. */
export interface Starters {
  readonly hosts: readonly Host[]
  /** The route with which a host will start. */
  routeOf(context: CommonContext, host: Host): Promise<DaRoute>
  /** One of the hosts is enough. */
  readonly isAnyEnough?: boolean
  /** What an answer of the slowest DA node took at the gate. */
  readonly answerMs?: number | undefined
}

/** For a host that gets the runbook's route with its next start. */
export const runbookRoute = async (context: CommonContext, host: Host): Promise<DaRoute> => ({
  ...(await configOn(context, host)),
  ...(await ownRoute(context, host)),
})

const everyMs = 400
/** No user waits for the first answer. */
const firstAnswerMs = 10_000
/** Users' requests are held by then, and their hold must outlast this wait. */
const lastAnswerMs = 8_000

/** Asks one host's DA node again and again, so that the stop itself waits for no round trip. */
class Questions {
  readonly host: Host
  readonly route: DaRoute
  why = wordsOf({ kind: 'timeout', afterMs: 0 })
  /** When the next answer is overdue. */
  dueMs = Number.NEGATIVE_INFINITY

  constructor(host: Host, route: DaRoute) {
    this.host = host
    this.route = route
  }

  async askUntilAborted(context: DaContext): Promise<void> {
    const da = daBy(context, this.host, this.route, true)
    while (!context.signal.aborted) {
      const askedMs = context.now()
      const tip = await da.tip()
      const answers =
        tip.kind === 'ok' ||
        (tip.kind === 'closed' &&
          !isUntrusted(tip) &&
          (await orNull(context, () => answersPastPause(context, this.host, this.route))))
      if (answers) this.dueMs = context.now() + 2 * (everyMs + context.now() - askedMs)
      else this.why = wordsOf(tip)
      await context.sleep(everyMs)
    }
  }
}

/**
 * Runs `work`, which calls `confirm` right before it stops the chain. The work does not begin, and `confirm` throws, unless
 * DA answers. While it answers, `confirm` returns at once.
 */
export async function whileDaAnswers<T>(
  context: DaContext,
  { hosts, routeOf, isAnyEnough = false, answerMs = 0 }: Starters,
  work: (confirm: () => Promise<void>) => Promise<T>,
): Promise<T> {
  if (context.dryRun) return work(() => Promise.resolve())
  // Files that cannot be read say nothing of DA. A start gets the files of its trial back.
  const routes = await Promise.all(hosts.map((host) => orNull(context, () => routeOf(context, host))))
  const all = hosts.flatMap((host, k) => {
    const route = routes[k]
    return route ? new Questions(host, route) : []
  })
  async function awaitAnswers(limitMs: number): Promise<void> {
    const endMs = context.now() + limitMs
    for (;;) {
      const silent = all.filter(({ dueMs }) => context.now() > dueMs)
      const [first] = silent
      if (first === undefined || (isAnyEnough && silent.length < all.length)) return
      if (context.now() >= endMs)
        throw stuck(
          `${first.host.spec.name}: DA on ${daHostPort(first.route)} has not answered for ${duration(limitMs)} (${first.why}). A node needs DA to start, so evha has not stopped the chain`,
          advice`${cited('check')} shows when DA answers again. Then ${cited('resume')}, or the same command if the run has ended`,
        )
      await context.sleep(20)
    }
  }
  const over = new AbortController()
  const asking = { ...context, signal: AbortSignal.any([context.signal, over.signal]) }
  // A question that fails leaves its answer overdue.
  for (const one of all) one.askUntilAborted(asking).catch(() => undefined)
  try {
    await awaitAnswers(stretched(context, firstAnswerMs + 2 * answerMs))
    return await work(() => awaitAnswers(lastAnswerMs).then(() => over.abort()))
  } finally {
    over.abort()
  }
}

/** For the preparations of a stop, which would wait long for a silent DA. */
export const refuseSilentDa = (context: DaContext, starters: Starters): Promise<void> =>
  whileDaAnswers(context, starters, () => Promise.resolve())
