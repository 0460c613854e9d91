import { quorumOf } from '../../../base/quorum.ts'
import { WhyNot } from '../../../base/why-not.ts'
import { clusterOf } from '../../../cluster/found.ts'
import { healthyWithin, waitUntilHealthy } from '../../../cluster/healthy.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step, waitFor } from '../../../step-kit/step.ts'
import type { ReplaceFacts } from '../facts.ts'
import { readSide } from '../next.ts'
import { decisionNow, decisionOf } from './decision.ts'
import { hostsThat, named, type ReplaceContext, sidesOf } from './sides.ts'
import { putBack, startAsBefore } from './swap.ts'

/** For all members at once, with the leader's wait for its peers (node.md: P2P wait). */
const healthyTimeoutMs = 120_000

/**
 * The decision says which way. Back: all that are down start as they were, and with those that wait they make blocks. Only then those that wait get
 * their old Raft directories, one after the other: each of them may have a block that the old directories lack.
 */
export const settle: Step<'settle', ReplaceFacts> = {
  name: 'settle',
  withoutLost: 'peers',
  plan: ({ source }) => [
    `read the decision file on ${source.spec.name}; unless it says "committed", start all members as they were`,
  ],
  apply: async (context) => {
    const decision = decisionOf(context)
    if ((await decision.close()) === 'committed') return undefined
    const staying = hostsThat(context, 'stays')
    const waiting = await waitingNow(context)
    const stopped = await onEach(
      staying,
      async (host) => (await runOk(context, host, readSide(host.spec))) !== 'was',
    )
    await onEach(
      staying.filter((host) => !waiting.includes(host)),
      async (host) => {
        if (stopped[host.spec.name]) await decision.besideSwitch(host, putBack(context, host.spec))
        await decision.besideSwitch(host, startAsBefore(context, host.spec))
      },
    )
    await onEach(staying, (host) => runOk(context, host, endDeadMan(host.spec)))
    for (const host of waiting) {
      await waitUntilHealthy(context, oldOnes(context), { timeoutMs: healthyTimeoutMs })
      await runOk(context, host, putBack(context, host.spec))
      await runOk(context, host, startAsBefore(context, host.spec))
    }
    return {}
  },
  verify: async (context, measured) => {
    const times = context.facts.settle?.times ?? 0
    const waiting = (await waitingNow(context)).map(({ spec }) => spec.name)
    const decision = await decisionNow(context)
    if (decision === 'open') return notYet(`${context.source.spec.name}: the decision is still open`)
    if (decision === 'committed')
      return done({ isOver: true, over: [...new Set([context.source.spec.name, ...waiting])], times })
    if (waiting.length > 0) return notYet(`${waiting.join(', ')}: the old Raft directory is not back yet`)
    const timeoutMs = waitFor(measured, healthyTimeoutMs)
    const healthy = await healthyWithin(context, oldOnes(context), { timeoutMs })
    if (healthy instanceof WhyNot) return notYet(healthy.why)
    return done({ isOver: false, over: [], times: times + 1 })
  },
  keepsJournal: 'first',
}

/** Members that run with a new Raft directory, whichever one it is. */
async function waitingNow(context: ReplaceContext): Promise<Host[]> {
  const sides = await sidesOf(context)
  return named(
    context,
    Object.keys(sides).filter((name) => sides[name] === 'waits' || sides[name] === 'over'),
  )
}

function oldOnes(context: ReplaceContext) {
  const check = fact(context, 'check')
  const quorum = Math.min(context.quorum, quorumOf(check.stays.length + check.leaves.length))
  return clusterOf({ nodes: hostsThat(context, 'stays'), quorum }, check)
}
