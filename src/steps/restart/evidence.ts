import { usualDowntime } from '../../chain/downtime.ts'
import { listTrials, proveStarts, withStarts } from '../../check/preflight/starts/prove.ts'
import { daEvidence } from '../../cluster/da-turns.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { clusterIn } from '../../cluster/in-turn.ts'
import { imageRow } from '../../cluster/member/version/choose-images.ts'
import { downgradeRows } from '../../cluster/member/version/downgrade.ts'
import { sharedBinaryRows } from '../../cluster/member/version/shared-files.ts'
import { unprovedAmong } from '../../cluster/prove-hold.ts'
import { leadsInWords } from '../../cluster/who-leads.ts'
import { raftMembers } from '../../host/members.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import { done, fact, notYet, type Step, type StepContext } from '../../step-kit/step.ts'
import { keepRoute, routeRows } from '../../traffic/keep-route.ts'
import { clientRows } from './clients.ts'
import { askedOf, hasNewBuild, type RestartFacts } from './facts.ts'
import { askedNodes, stageAgain } from './install-files.ts'
import { isBareMajority } from './present.ts'
import { isPlainRestart } from './test-guard.ts'

/** How long the gate waits for a cluster that was whole a moment ago. */
const wholeTimeoutMs = 60_000

export const collectRestartEvidence: Step<'weighRestart', RestartFacts> = {
  name: 'weighRestart',
  plan: () => ['check once more that every node is healthy, and show the order of the restarts'],
  apply: async (context) => {
    // A route that is installed now would lack the members that are down.
    if (askedOf(context).without === undefined) await keepRoute(context, askedOf(context).leader)
    // A restart one by one stops no chain.
    if (!askedOf(context).together) return stageAgain(context).then(() => ({}))
    const members = { mode: 'raft', on: context.nodes } as const
    return proveStarts(context, {
      gate: 'restart',
      earlier: context.facts.weighRestart?.starts,
      fallback: members,
      goal: members,
      prepare: async () => ({ next: await stageAgain(context) }),
    })
  },
  changesOnly: (context) => listTrials(context, 'restart', askedOf(context).together ? context.nodes : []),
  verify: async (context, measured) => {
    if (measured === undefined) return notYet('the new files were not compared with the present ones yet')
    const { leader, head, voting } = await waitUntilHealthy(context, clusterIn(context), {
      timeoutMs: wholeTimeoutMs,
    })
    const { nodes: all } = context.runbook
    const order = askedNodes(context, leader)
      .map(({ spec }) => spec.name)
      .sort((a, b) => Number(a === leader) - Number(b === leader))
    const successor = askedOf(context).leader
    const da = await daEvidence(context, { members: context.nodes, leader }, askedNodes(context, leader))
    const installed = fact(context, 'layNew')
    const provesBuild =
      isPlainRestart(context, installed) && (await unprovedAmong(context, context.nodes)).length > 0
    const takers = hasNewBuild(context) ? askedNodes(context) : []
    const gate: RestartFacts['weighRestart'] = {
      daAnswerMs: da.answerMs,
      ...(provesBuild ? { provesBuild } : {}),
      ...(askedOf(context).together && !askedOf(context).halt ? { arms: true } : {}),
      digest: boundDigest({
        runbook: context.runbook.digest,
        members: raftMembers(context.runbook),
        asked: askedOf(context),
        binaries: fact(context, 'check').binaries,
      }),
      evidence: [
        ['cluster', `${voting.length} of ${all.length} nodes vote, ${leadsInWords(leader)}, block ${head}`],
        ...withoutRows(context),
        ...da.rows,
        ['order', askedOf(context).together ? 'all at once, at one height' : order.join(', ')],
        ...(successor === undefined ? [] : [['next leader', successor] as const]),
        ...rebootRows(context, order),
        ...(await downgradeRows(context, takers, installed.images?.node?.image)),
        ...whatIsNew(context),
        ...(provesBuild ? [trialRow('present')] : []),
        ...(await sharedBinaryRows(context, askedOf(context).binary === undefined ? [] : context.nodes)),
        ...clientRows(context, head),
        ...downtimeRows(context, leader === '' || order.includes(leader)),
        ...routeRows(context),
      ],
    }
    return done(withStarts(gate, measured))
  },
}

function downtimeRows(context: StepContext<RestartFacts>, hasLeader: boolean): (readonly [string, string])[] {
  const { together, halt } = askedOf(context)
  if (isBareMajority(context))
    return [
      [
        'the chain',
        'PAUSES at each restart, for up to a minute, because a majority needs every member that runs',
      ],
    ]
  if (!together)
    return [
      ['meanwhile', 'one node at a time is down; the next follows when all are healthy again'],
      [
        'the chain',
        hasLeader
          ? `pauses for ${usualDowntime('handover', fact(context, 'check'))}, when its leader restarts`
          : 'keeps running',
      ],
    ]
  return [
    [
      'the chain',
      halt
        ? 'stays down until you approve the next gate'
        : `is down for ${usualDowntime('restartOfAll', fact(context, 'check'))}: one stop and one start of all members`,
    ],
    ['no way back', 'after the first block with the new files; until then a failure restores the old ones'],
    [
      'without evha',
      halt
        ? 'stopped members do not start by themselves; `evha resume` continues, `evha abort` starts them'
        : `after ${context.runbook.window.deadManSeconds} s each host starts its member with the old files, unless evha has begun to start the new ones`,
    ],
  ]
}

function withoutRows(context: StepContext<RestartFacts>): (readonly [string, string])[] {
  const { without = [] } = askedOf(context)
  if (without.length === 0) return []
  return [
    ['without', `${without.join(', ')}: left as it is; when it is back, \`evha check\` names what it lacks`],
  ]
}

function rebootRows(
  context: StepContext<RestartFacts>,
  order: readonly string[],
): (readonly [string, string])[] {
  if (askedOf(context).reboot !== true) return []
  const proxies = order.filter((name) => context.runbook.traffic.route?.proxies.includes(name))
  const away = proxies.length === 0 ? '' : `; the proxy on ${proxies.join(', ')} takes no request meanwhile`
  return [['reboot', `each of these hosts reboots, with everything else that runs on it${away}`]]
}

const passedRow = [
  'guard',
  'passed the test: it stopped the new build from signing, on a throwaway cluster',
] as const

const trialRow = (which: string) =>
  [
    'guard',
    `evha makes the first restarted node the leader once, to test that the guard can stop the ${which} build from signing; that costs two more failovers`,
  ] as const

function whatIsNew(context: StepContext<RestartFacts>): (readonly [string, string])[] {
  const { binary, image } = askedOf(context)
  const { diff, images, isGuardTested } = fact(context, 'layNew')
  const secrets = new Set(Object.values(fact(context, 'check').keyFiles ?? {}).map(([, path]) => path))
  const lines = [...new Set(Object.values(diff).flat())]
  return [
    ...(binary === undefined ? [] : [['binary', newBinaryWords(binary, context)] as const]),
    ...imageRow('image', image, images?.node),
    ...[...secrets].map(
      (path) => ['passphrase', `${path} gets the new passphrase; the key stays the same`] as const,
    ),
    ...lines.map((line) => ['evnode.yaml', line] as const),
    ...(hasNewBuild(context) ? [isGuardTested ? passedRow : trialRow('new')] : []),
    ...(!hasNewBuild(context) || askedOf(context).together
      ? []
      : ([
          [
            'if it fails',
            'a node that does not come back gets the old version back, and is repaired if its state has changed',
          ],
        ] as const)),
  ]
}

function newBinaryWords(
  { path, sha256 }: { readonly path: string; readonly sha256: string },
  context: StepContext<RestartFacts>,
): string {
  const before = [...new Set(Object.values(fact(context, 'check').binaries))]
  const short = (digest: string) => digest.slice(0, 12)
  return before.includes(sha256)
    ? `${path} (sha256 ${short(sha256)}…), which runs there already`
    : `${path}: sha256 ${before.map(short).join(', ')}… becomes ${short(sha256)}…`
}
