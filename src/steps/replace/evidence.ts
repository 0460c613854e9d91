import { advice, cited } from '../../base/advice.ts'
import { EvhaError } from '../../base/errors.ts'
import { duration } from '../../base/time-words.ts'
import { usualDowntime } from '../../chain/downtime.ts'
import { listTrials, proveStarts, withStarts } from '../../check/preflight/starts/prove.ts'
import { clusterOf } from '../../cluster/found.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { copiedImageRows } from '../../cluster/member/install-container.ts'
import { leadsInWords } from '../../cluster/who-leads.ts'
import { daTripsToLead, daTripsToStart } from '../../evnode/da.ts'
import { raftMembers } from '../../host/members.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { keepRoute, routeNote, routeRows } from '../../traffic/keep-route.ts'
import { keepPortsLimited } from '../../traffic/member-ports.ts'
import { refuseLeaversUp } from './change.ts'
import type { ReplaceFacts } from './facts.ts'
import { leavers } from './leavers.ts'
import { stageListsAgain } from './stage-members.ts'
import { hostsThat } from './switch/sides.ts'

/** For a cluster that was whole a moment ago. */
const wholeTimeoutMs = 60_000
/** After this many returns, the switch would only go back again. */
const timesMax = 3

export const collectReplaceEvidence: Step<'weighReplace', ReplaceFacts> = {
  name: 'weighReplace',
  plan: () => [
    'check once more that every member that stays is healthy and can start, and show who joins and who leaves',
  ],
  apply: async (context) => {
    // A lost host may have come back since the run began.
    await refuseLeaversUp(context, fact(context, 'check'))
    await keepPortsLimited(context)
    await keepRoute(context)
    const members = { mode: 'raft', on: hostsThat(context, 'stays') } as const
    return proveStarts(context, {
      gate: 'replace',
      earlier: context.facts.weighReplace?.starts,
      fallback: members,
      // Only the list differs from the files that have just passed, and `stageMembers` has tried that list.
      goal: { ...members, trial: () => Promise.resolve() },
      prepare: async () => ({ next: await stageListsAgain(context) }),
    })
  },
  changesOnly: (context) => listTrials(context, 'replace', hostsThat(context, 'stays')),
  verify: async (context, measured) => {
    if (measured === undefined) return notYet('the trial starts have not run yet')
    const { comes, leaves, stays, newDa = {}, moved = {} } = fact(context, 'check')
    const { times = 0 } = context.facts.settle ?? {}
    if (times >= timesMax)
      throw new EvhaError({
        kind: 'failed',
        message: `the switch to the new members failed ${times} times; the members run as before`,
        changedAnything: 'yes',
        retryable: false,
        hint: advice`${cited('abort')} ends this run. ${cited('report')} says why each switch failed; fix that, and begin again`,
      })
    const cluster = clusterOf(
      { nodes: hostsThat(context, 'stays'), quorum: context.quorum },
      fact(context, 'check'),
    )
    const { leader, head } = await waitUntilHealthy(context, cluster, { timeoutMs: wholeTimeoutMs })
    const hasKey = fact(context, 'check').kms === undefined && leavers(context).length > 0
    const losesKey = hasKey ? "; evha deletes its copies of the chain's key there" : ''
    const gate: ReplaceFacts['weighReplace'] = {
      routeStays: routeNote(context),
      digest: boundDigest({
        runbook: context.runbook.digest,
        members: raftMembers(context.runbook),
        stays,
      }),
      evidence: [
        ['stay', `${stays.join(', ')}; ${leadsInWords(leader)}, block ${head}`],
        ['join', comes.length === 0 ? 'none' : comes.join(', ')],
        ...(comes.length === 0 ? [] : await copiedImageRows(context, context.source)),
        ['leave', leaves.length === 0 ? 'none' : `${leaves.join(', ')}${losesKey}`],
        ...Object.entries(moved).map(([name, old]) => ['moves', `${name} has the host of ${old}`] as const),
        [
          'the chain',
          `stops for ${usualDowntime('restartOfAll', fact(context, 'check'))}, while the members that stay restart with the new member list`,
        ],
        ...Object.keys(newDa).map(
          (name) => ['DA', `${name} gets the runbook's DA with that restart`] as const,
        ),
        ...daRows(fact(context, 'check').daAnswerMs),
        ...routeRows(context),
        ['if it fails', 'the members start again as they were, even if this workstation is lost'],
        ...(comes.length === 0 ? [] : [['then', `${comes.join(', ')} catch up and join`] as const]),
      ],
    }
    return done(withStarts(gate, measured))
  },
}

/** The waiting members connect to DA at their start, and then the source does. */
function daRows(answerMs = 0): (readonly [string, string])[] {
  const ms = (daTripsToStart + daTripsToLead) * answerMs
  return ms < noticedMs
    ? []
    : [['slow DA', `it answers after ${duration(answerMs)}, which adds about ${duration(ms)} to that`]]
}

const noticedMs = 5_000
