import { beforeLeaderLeaves, mustSubmit } from '../../cluster/da-turns.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { clusterIn } from '../../cluster/in-turn.ts'
import { turnOf } from '../../cluster/turn.ts'
import { done, readsOnly, type Step } from '../../step/step.ts'
import type { RestartFacts } from './facts.ts'

/** For a member that catches up, with the leader's P2P wait (node.md: P2P wait). */
const wholeTimeoutMs = 150_000

/** Followers come first, in runbook order, and the leader last, so that the chain pauses only once. */
export const chooseNode: Step<'chooseNode', RestartFacts> = {
  name: 'chooseNode',
  plan: () => ['wait until every node votes and has every block; then the next follower, the leader last'],
  ...readsOnly,
  verify: async (context) => {
    const { leader, head } = await waitUntilHealthy(context, clusterIn(context), {
      timeoutMs: wholeTimeoutMs,
    })
    const cluster = { members: context.nodes, leader }
    if (context.facts.seeBack?.nodes.at(-1)?.ok === false) await mustSubmit(context, cluster, head)
    const over = (context.facts.seeBack?.nodes ?? []).map(({ node }) => node)
    const left = context.nodes.filter(({ spec }) => !over.includes(spec.name))
    const next = left.find(({ spec }) => spec.name !== leader) ?? left[0]
    if (next?.spec.name === leader) await beforeLeaderLeaves(context, cluster)
    return done(await turnOf(context, next ?? null, leader, context.source))
  },
}
