import { seenUp } from '../../../cluster/start.ts'
import { fencingToken, whileArmed } from '../../../host/dead-man/commands.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../../../step-kit/step.ts'
import type { ReplaceFacts } from '../facts.ts'
import { decisionOf } from './decision.ts'
import { hostsThat, named, type ReplaceContext, sidesOf, waitingIn } from './sides.ts'
import { takeNew } from './swap.ts'

/**
 * One less than a quorum wait with a Raft directory without entries. They elect nobody, and vote for a member with a
 * longer log. If the source returns with the old list, they complete its quorum, so their own change needs no way back.
 */
export const startWaiting: Step<'startWaiting', ReplaceFacts> = {
  name: 'startWaiting',
  plan: (context) => [
    `on one member fewer than a majority: install a new Raft directory and the new member list, and start the node; without ${context.source.spec.name} they make no block`,
  ],
  apply: async (context) => {
    const { full } = fact(context, 'stopMembers')
    const { count, raftPlaceOf } = waitingIn(context)
    const others = hostsThat(context, 'stays').filter((host) => host !== context.source)
    const has = ({ spec }: Host) => full.includes(spec.name)
    // A member without the last block could win the votes of the waiting ones.
    await decisionOf(context).disarm(others.filter((host) => !has(host)))
    const waiting = others.filter(has).slice(0, count)
    await onEach(waiting, async (host) => {
      const { spec } = host
      const start = whileArmed(spec, fencingToken(context), takeNew(context, spec, raftPlaceOf(spec), true))
      const startedAtMs = Number(await runOk(context, host, start))
      await seenUp(
        context,
        host,
        { startedAtMs, startedHereMs: context.now() },
        { daAnswerMs: fact(context, 'check').daAnswerMs ?? 0 },
      )
    })
    return { waits: waiting.map(({ spec }) => spec.name) }
  },
  verify: async (context, measured) => {
    const waits = measured?.waits ?? []
    const sides = await sidesOf(context)
    const down = waits.filter((name) => sides[name] === 'was' || sides[name] === 'aside')
    return waits.length < waitingIn(context).count || down.length > 0
      ? notYet(`too few members wait: ${waits.join(', ')}`)
      : done({ waits })
  },
}

/** Members that stay, have the last block, and are not needed at first. */
export const spareMembers = (context: ReplaceContext): Host[] => {
  const { waits } = fact(context, 'startWaiting')
  const { full } = fact(context, 'stopMembers')
  return named(context, full).filter((host) => host !== context.source && !waits.includes(host.spec.name))
}
