import { until } from '../step-kit/run-command.ts'
import type { NodesContext } from '../step-kit/step.ts'
import { type SeenUsers, totalOf } from './facts.ts'
import { tellProxies } from './proxies.ts'
import { askProxy, countFor } from './proxy-socket.ts'

/** A waiting request finds a new producer within two polls of the proxy. */
const waitingMaxMs = 2_000

/** Reads the proxies' counters, once no request waits any more. Never fails. */
export async function seenUsers(context: NodesContext): Promise<SeenUsers> {
  if (context.runbook.traffic.route === null) return {}
  let isPartial = false
  const ask = () =>
    tellProxies(context, askProxy, (why) => {
      isPartial = true
      context.tell(`evha could not count the held requests: ${why}`)
    })
  const settled = await until(context, { timeoutMs: waitingMaxMs, everyMs: 200 }, async () => {
    const seen = await ask()
    return isPartial || seen.every(({ waiting }) => waiting <= 0) ? seen : null
  })
  const all = (settled ?? (await ask())).map(({ counters }) => counters)
  const since = all[0]?.since ?? 0
  // A proxy that was restarted has lost its count.
  if (isPartial || all.some((one) => one.since === 0)) return {}
  return { users: { since, ...totalOf(all.map((one) => ({ ...one, longestWaitMs: one.longest }))) } }
}

/** Begins a count without a hold. Never fails. */
export async function countAnew(context: NodesContext): Promise<void> {
  await tellProxies(context, countFor(context.run), (why) => context.tell(why))
}
