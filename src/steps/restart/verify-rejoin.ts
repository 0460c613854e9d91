import { advice, thenResume } from '../../base/advice.ts'
import { WhyNot } from '../../base/why-not.ts'
import { daWaitReporter, whyNotSubmitted } from '../../cluster/da-turns.ts'
import { Healer } from '../../cluster/heal.ts'
import { healthyWithin, waitUntilHealthy } from '../../cluster/healthy.ts'
import { clusterIn, nodeAtTurn } from '../../cluster/in-turn.ts'
import { seeImageRuns } from '../../cluster/member/version/install-image.ts'
import { type MemberStatus, readLastFatalError } from '../../cluster/members.ts'
import { isProved, proveHold } from '../../cluster/prove-hold.ts'
import { backTimeoutMs, daWaitMs, failedStartsMax } from '../../cluster/start.ts'
import { gapSince } from '../../cluster/turn.ts'
import { explainError } from '../../evnode/log/errors.ts'
import { refusedBlock } from '../../evnode/log/state-seen.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import { stuck } from '../../step-kit/run-command.ts'
import {
  type CommonContext,
  done,
  fact,
  type Host,
  notYet,
  type Step,
  type StepContext,
  waitFor,
} from '../../step-kit/step.ts'
import { seenUsers } from '../../traffic/users.ts'
import { seeMemberClient } from './clients.ts'
import { askedOf, hasNewBuild, type RestartFacts } from './facts.ts'
import { needsLiveTest } from './test-guard.ts'

export const seeBack: Step<'seeBack', RestartFacts> = {
  name: 'seeBack',
  plan: (context) => [
    `wait until ${nodeAtTurn(context).spec.name} is healthy and has every block again; if it was the leader, also until the new leader submits to DA`,
  ],
  apply: async (context) => {
    await seeMemberClient(context, nodeAtTurn(context))
    const tending = () =>
      fact(context, 'layNew').isNew ? refusing(context, nodeAtTurn(context)) : healing(context)
    const tend = tending()
    const reportDaWaits = daWaitReporter(context)
    await waitUntilHealthy(context, clusterIn(context), {
      timeoutMs: backTimeoutMs + daWaitMs(context.facts.weighRestart?.daAnswerMs),
      beside: (seen) => {
        reportDaWaits(seen)
        return tend(seen)
      },
    })
    const healthyAtMs = context.now()
    if (await isUnproved(context))
      await proveHold(context, {
        host: nodeAtTurn(context),
        pace: fact(context, 'check'),
        leader: async () =>
          (
            await waitUntilHealthy(context, clusterIn(context), {
              timeoutMs: backTimeoutMs,
              beside: tending(),
            })
          ).leader,
      })
    return { healthyAtMs }
  },
  verify: async (context, measured) => {
    const host = nodeAtTurn(context)
    const turn = fact(context, 'chooseNode')
    const timeoutMs = waitFor(measured, backTimeoutMs)
    const healthy = await healthyWithin(context, clusterIn(context), { timeoutMs })
    if (healthy instanceof WhyNot) return notYet(healthy.why)
    if (await isUnproved(context))
      return notYet(
        `evha has not yet tested that the guard of ${host.spec.name} can stop its build from signing`,
      )
    const { head, leader } = healthy
    const { image } = askedOf(context)
    if (image !== undefined) await seeImageRuns(context, host, image)
    const { askedAtMs } = fact(context, 'restartNode')
    const allVotingMs = askedAtMs === null ? null : (measured?.healthyAtMs ?? context.now()) - askedAtMs
    // The old files of this node would not cure the next leader, so the next step stops the run.
    const unsubmitted = turn.led
      ? await whyNotSubmitted(context, { members: context.nodes, leader }, head)
      : null
    if (unsubmitted !== null) context.tell(unsubmitted.why)
    const back = {
      node: host.spec.name,
      led: turn.led,
      gapMs: await gapSince(context, host, turn, head),
      allVotingMs,
      ok: unsubmitted === null,
    }
    return done({ nodes: [...(context.facts.seeBack?.nodes ?? []), back], ...(await seenUsers(context)) })
  },
}

/** A build that no throwaway cluster has tested is tested on its first member. In an upgrade a quorum still has the old one then. */
async function isUnproved(context: StepContext<RestartFacts>): Promise<boolean> {
  if (context.facts.weighRestart?.provesBuild) return !(await isProved(context, nodeAtTurn(context)))
  if (!hasNewBuild(context) || context.facts.seeBack !== undefined) return false
  return needsLiveTest(context, nodeAtTurn(context))
}

/** With unchanged files, a node that hangs or stays down is restarted. */
function healing(context: StepContext<RestartFacts>): (seen: readonly MemberStatus[]) => Promise<void> {
  const { noted } = fact(context, 'chooseNode')
  const healer = new Healer(context, {
    quorum: context.quorum,
    last: noted.height,
    lazyMs: fact(context, 'check').lazyIntervalMs ?? 0,
    daAnswerMs: context.facts.weighRestart?.daAnswerMs,
    bootstrapAgain: ({ spec }) =>
      Promise.reject(
        stuck(
          `${spec.name} exits at every start`,
          advice`read why: \`journalctl -u ${spec.unit}\` on ${spec.name}, ${thenResume}`,
        ),
      ),
  })
  return (seen) => healer.round(seen)
}

export const hasOtherState = async (context: CommonContext, host: Host): Promise<boolean> =>
  refusedBlock(await eventsOfUnit(context, host)) !== null

/** With new files a node is not restarted again and again; the run gives it the old ones back. */
export function refusing(
  context: StepContext<RestartFacts>,
  { spec: { name } }: Host,
): (seen: readonly MemberStatus[]) => Promise<void> {
  const begun = new Set<string>()
  return async (seen) => {
    const one = seen.find(({ host }) => host.spec.name === name)
    if (one?.reason !== 'unitNotRunning' || one.unit === null) return
    const { unit } = one
    if (!askedOf(context).together && (await hasOtherState(context, one.host)))
      throw stuck(
        `with the new files ${name} computes a different state from the other members`,
        'all members must make such a change at one height: type the command again with --together',
      )
    begun.add(unit.invocation)
    if (unit.active !== 'failed' && begun.size < failedStartsMax) return
    const error = await readLastFatalError(context, one.host, begun)
    throw stuck(
      `${name} does not come up with the new files${error === '' ? '' : `: ${error}`}`,
      advice`read its log on ${name}: \`journalctl -u ${one.host.spec.unit}\`; ${explainError(error)?.cure ?? 'fix the cause'}, then begin again`,
    )
  }
}
