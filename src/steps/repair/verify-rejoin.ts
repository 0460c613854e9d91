import { rethrowUnless } from '../../base/errors.ts'
import { WhyNot } from '../../base/why-not.ts'
import { heightOf } from '../../chain/head.ts'
import { daWaitReporter, mustSubmit } from '../../cluster/da-turns.ts'
import { clusterOf } from '../../cluster/found.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { isIn, probeMember, probeMembers, readLastFatalError } from '../../cluster/members.ts'
import { markCutOff } from '../../cluster/raft-state.ts'
import { backTimeoutMs, failedStartsMax } from '../../cluster/start.ts'
import { until } from '../../step-kit/run-command.ts'
import { done, fact, type Host, readsOnly, type Step } from '../../step-kit/step.ts'
import type { RepairFacts } from './facts.ts'
import { differsAt } from './inspect.ts'
import { askedOf, memberOf, othersOf, type RepairContext } from './sides.ts'

export const seeBack: Step<'seeBack', RepairFacts> = {
  name: 'seeBack',
  plan: (context) => [
    `wait until ${memberOf(context).spec.name} is healthy and has every block, and the leader submits to DA`,
  ],
  ...readsOnly,
  verify: async (context) => {
    const member = memberOf(context)
    const { cure, client } = fact(context, 'weighRepair')
    const tried = [...(context.facts.seeBack?.tried ?? []), cure]
    const hasNewClient = context.facts.seeBack?.hasNewClient || client === 'fromStart' || client === 'copy'
    const notBack = ({ why }: WhyNot) => {
      context.tell(`${member.spec.name} is not healthy: ${why}`)
      return done({
        isBack: false,
        why,
        tried,
        voting: [],
        head: 0,
        ...(hasNewClient ? { hasNewClient } : {}),
      })
    }
    const notUp = await waitUntilUp(context)
    if (notUp !== null) return notBack(notUp)
    const nodes = [...othersOf(context), member]
    const cluster = clusterOf({ nodes, quorum: context.quorum }, fact(context, 'check'))
    const height = (await heightOf(context, member)) ?? 0
    const healthy = await waitUntilHealthy(context, cluster, { timeoutMs: backTimeoutMs }).catch(
      async (thrown: unknown) => {
        rethrowUnless(thrown, 'failed')
        if (askedOf(context).isUnattended || (await follows(context, nodes, height))) throw thrown
        return new WhyNot(thrown.message)
      },
    )
    if (healthy instanceof WhyNot) return notBack(healthy)
    const { voting, head, leader } = healthy
    const left = await watchItStay(context)
    if (left !== null) return notBack(left)
    await mustSubmit(context, { members: nodes, leader }, head)
    return done({ isBack: true, why: '', tried, voting, head })
  },
}

/** A member that catches up needs time, and no other cure. */
async function follows(context: RepairContext, nodes: readonly Host[], above: number): Promise<boolean> {
  const own = (await markCutOff(context, await probeMembers(context, nodes))).at(-1)
  return own !== undefined && isIn(own) && (own.height ?? 0) > above
}

/** A node on a nearly full disk becomes healthy, and ends at one of its next writes. */
const stayMs = 4_000

async function watchItStay(context: RepairContext): Promise<WhyNot | null> {
  const member = memberOf(context)
  const { unit } = await probeMember(context, member)
  if (unit === null) return null
  await context.sleep(stayMs)
  const after = await probeMember(context, member)
  if (after.unit?.active === 'active' && after.unit.invocation === unit.invocation) return null
  return new WhyNot(
    (await readLastFatalError(context, member, [unit.invocation])) || 'it was healthy, and then exited again',
  )
}

/** Waits until the member serves the chain of the others; null when it does. */
async function waitUntilUp(context: RepairContext): Promise<WhyNot | null> {
  const member = memberOf(context)
  const begun = new Set<string>()
  const reportDaWaits = daWaitReporter(context)
  const end = await until<true | WhyNot>(
    context,
    { timeoutMs: backTimeoutMs, everyMs: 250, dryRun: true },
    async () => {
      const seen = await probeMember(context, member)
      reportDaWaits([seen])
      if (seen.unit === null) return null
      const { active, invocation } = seen.unit
      if (isIn(seen) && (seen.height ?? 0) > 0) {
        const at = await differsAt(context, member, seen.height ?? 0)
        return at === null || new WhyNot(`its block ${at} differs from that of the other nodes`)
      }
      if (active !== 'active') begun.add(invocation)
      if (active !== 'failed' && begun.size < failedStartsMax) return null
      return new WhyNot((await readLastFatalError(context, member, begun)) || `it exited ${begun.size} times`)
    },
  )
  return end === true ? null : (end ?? new WhyNot('its RPC does not answer'))
}
