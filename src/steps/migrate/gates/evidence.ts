import { sizeInWords } from '../../../base/byte-words.ts'
import { blocked, type EvhaError } from '../../../base/errors.ts'
import { windowRow } from '../../../base/names.ts'
import { duration } from '../../../base/time-words.ts'
import { headOf } from '../../../chain/head.ts'
import { lazyMs, lazyWords } from '../../../chain/lazy.ts'
import { changedSinceTrial } from '../../../check/preflight/starts/changes.ts'
import { listTrials, withStarts } from '../../../check/preflight/starts/prove.ts'
import { kmsInWords } from '../../../cluster/member/trial/signing.ts'
import { standsInWords } from '../../../evm/client-state.ts'
import { meshIn, meshPlan } from '../../../evm/mesh/mesh.ts'
import { distances, distancesInWords, replayLeft } from '../../../evm/warm-up/distances.ts'
import { hasClients, keepWarm } from '../../../evm/warm-up/warm-up.ts'
import { neighbourRows } from '../../../host/container/neighbours.ts'
import { inspectResources } from '../../../host/inspect.ts'
import { holdsForNodes } from '../../../runbook/traffic.ts'
import { boundDigest } from '../../../step/approval-digest.ts'
import type { GateEvidence } from '../../../step/facts.ts'
import { onEach, stuck, until } from '../../../step/run-command.ts'
import { done, fact, notYet, readsOnly } from '../../../step/step.ts'
import type { PredictedPart } from '../../../step/window-figures.ts'
import { sealingMs } from '../../../traffic/intake.ts'
import { keepRoute, routeNote, routeRows, tryHold } from '../../../traffic/keep-route.ts'
import { routeNotes } from '../../../traffic/talkers/route.ts'
import { handed } from '../cutover/handovers.ts'
import { isRecent, measureAll, roundAtGateMaxMs } from '../cutover/round.ts'
import { notedBefore } from '../cutover/stop-source.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { coldClients, coldInWords } from './cold-clients.ts'
import { proveCutover } from './cutover-starts.ts'
import { inspectDa, slowDaInWords } from './da.ts'
import { keepCopiesFresh, lastPassOf } from './fresh-copies.ts'
import { joinPools, poolRows } from './join-pools.ts'
import { predictedPaceRows } from './pace.ts'
import { planFields } from './plan-fields.ts'
import {
  openingInWords,
  predictWindow,
  replayInWords,
  seconds,
  sumP50,
  sumP95,
  windowParts,
  withColdClient,
} from './prediction.ts'
import { queueInWords } from './queue.ts'
import { refuseUnstartable } from './startable.ts'

/** A sequencer that was just restarted answers within some seconds. */
const headMs = 10_000

export const collectCutoverEvidence: MigrationStep<'weighCutover'> = {
  name: 'weighCutover',
  plan: (context) => [
    ...(hasClients(context) ? [meshPlan] : []),
    ...(context.runbook.traffic.route === null
      ? []
      : ['install the proxies, and try that each finds the sequencer and holds a request']),
    'check the disk space of every host, and the ports of every peer',
    'show what has changed on the hosts, and prepare the members again with it; try that each member can start, and the sequencer too',
    "ask each member's DA node with the member's token whether it may submit",
    'read the head, predict the window part by part, compare it with the budget',
  ],
  ...readsOnly,
  apply: async (given) => {
    // A full disk or a taken port would fail the trials with a less clear error.
    refuseUnstartable(given, await onEach(given.nodes, (host) => inspectResources(given, host)))
    const proved = await proveCutover(given)
    const [context, provedMs] = [withRenewed(given, proved), given.now()]
    await keepRoute(context)
    // Users notice the trial, so it is made once.
    if (context.facts.weighCutover === undefined) await tryHold(context)
    const warmedUp = hasClients(context) ? { warmedUp: await keepWarm(context) } : {}
    const mesh = await joinPools(context, context.facts.weighCutover?.mesh)
    const fresh = await keepCopiesFresh(context)
    // Those may have taken hours.
    const isStale =
      context.now() - provedMs > provedFreshMs || (await changedSinceTrial(context, context.nodes)) !== ''
    return { ...warmedUp, ...mesh, ...fresh, ...(isStale ? await proveAgain(context, proved) : proved) }
  },
  changesOnly: (context) => listTrials(context, 'cutover', [context.source]),
  verify: async (given, measured) => {
    if (measured === undefined) return notYet('the starts were not tried yet')
    const context = withRenewed(given, measured)
    const { source, runbook, peers } = context
    const head = await until(context, { timeoutMs: headMs, everyMs: 200 }, () => headOf(context, source))
    if (head === null)
      throw stuck(
        `${source.spec.name}: its RPC does not report its head`,
        'check that the chain runs, then `evha resume`',
      )
    const roundMs = await roundOf(context)
    const { height: daHeight, answerMs: daAnswerMs } = await inspectDa(context, roundMs)
    const pass = measured.pass ?? lastPassOf(context)
    const { opening } = measured
    const opened = opening === undefined ? {} : { opening }
    const clients = hasClients(context) ? await distances(context) : null
    const replay = clients === null ? null : replayLeft(context, clients)
    const usual = predictWindow(context, {
      roundMs,
      pass,
      daAnswerMs,
      ...opened,
      ...(replay === null ? {} : { replay }),
    })
    const cold = await coldClients(context)
    const parts = cold.length === 0 ? usual : withColdClient(usual)
    const delays = [
      ...(opening === undefined ? [] : [['store', openingInWords(opening)] as const]),
      ...(daAnswerMs === 0 ? [] : [['slow DA', slowDaInWords(daAnswerMs)] as const]),
      ...(cold.length === 0 ? [] : [['just started', coldInWords(cold)] as const]),
    ]
    const p95 = sumP95(parts)
    const budgetMs = runbook.window.budgetSeconds * 1_000
    const sealMs = holdsForNodes(runbook.traffic) ? sealingMs(fact(context, 'check')) : 0
    if (p95 + sealMs > budgetMs) throw overBudget(parts, budgetMs, delays, sealMs)
    const notes = await routeNotes(context)
    const { warmedUp, renews = {} } = measured
    const gate: MigrationFacts['weighCutover'] = {
      pass,
      ...opened,
      daHeight,
      daAnswerMs,
      notes,
      routeStays: routeNote(context),
      ...meshIn(measured),
      ...(warmedUp === undefined ? {} : { warmedUp }),
      renews,
      digest: boundDigest({ ...planFields(context), predictionBoundMs: budgetMs }),
      predictedMs: sumP50(parts),
      predictedP95Ms: p95,
      parts,
      evidence: [
        ['head', `${head.height}  ${shortHash(head.hash)}  by ${source.spec.name}`],
        [
          'seeded',
          `${peers.length}/${peers.length}, ${ago(context.now() - Date.parse(pass.at))}; the last pass moved ${sizeInWords(pass.lastPassBytes)}`,
        ],
        ...delays,
        ...(clients === null ? [] : [['clients', distancesInWords(clients)] as const]),
        [windowRow, `predicted ${seconds(sumP50(parts))} (p95 ${seconds(p95)}), budget ${seconds(budgetMs)}`],
        ...parts.map(
          ({ name, p50Ms, p95Ms, source: from }) =>
            ['', `${windowParts[name]} ${seconds(p50Ms)}, p95 ${seconds(p95Ms)} (${from})`] as const,
        ),
        ...(lazyMs(context) === 0
          ? []
          : [['lazy chain', `${lazyWords(context)}. That wait is not in the prediction`] as const]),
        ...(await predictedPaceRows(context)),
        ...kmsRows(context),
        ...routeRows(context),
        ...notes.map((one) => ['no route', one] as const),
        ...(await neighbourRows(context, source)),
        ...poolRows(measured.mesh),
        [
          'until commit',
          'after any failure the single sequencer comes back by itself, also if this workstation is lost',
        ],
        ['after commit', 'only `evha rollback` leads back'],
      ],
    }
    return done(withStarts(gate, measured))
  },
}

const provedFreshMs = 60_000

const withRenewed = (
  context: MigrationContext,
  { renews }: Pick<GateEvidence, 'renews'>,
): MigrationContext => ({ ...context, facts: { ...context.facts, ...renews } })

/** Nobody has approved the changes of the first proof either. */
async function proveAgain(context: MigrationContext, { starts: first }: Pick<GateEvidence, 'starts'>) {
  const second = await proveCutover(context, first)
  return second.starts !== undefined && first?.hasNewChanges
    ? { ...second, starts: { ...second.starts, hasNewChanges: true } }
    : second
}

function kmsRows(context: MigrationContext): GateEvidence['evidence'] {
  const words = kmsInWords(context)
  if (words === null) return []
  const weaker = `evha sets genesis.json aside in place of a key. A process with another home and the credentials of ${context.source.spec.name} can still sign`
  return [
    ['key', words],
    ['weaker fence', weaker],
  ]
}

/** The chain still runs, so a host gets half a minute to finish what keeps it busy. */
const [roundsMax, roundPauseMs] = [12, 2_000]

/**
 * The duration of one inspection of all hosts, ms, of which the decision consists. Throws when a peer could not start, or
 * when the window's own round would be too slow.
 */
async function roundOf(context: MigrationContext): Promise<number> {
  let best = { ms: Number.POSITIVE_INFINITY, slowest: '' }
  for (let round = 0; round < roundsMax && best.ms > roundAtGateMaxMs; round++) {
    if (round > 1) await context.sleep(roundPauseMs)
    const startedMs = context.now()
    let slowest = ''
    const seen = await onEach(context.nodes, async (host) => {
      const inspection = await inspectResources(context, host)
      slowest = host.spec.name
      return inspection
    })
    const ms = context.now() - startedMs
    if (ms < best.ms) best = { ms, slowest }
    refuseUnstartable(context, seen)
  }
  if (best.ms > roundAtGateMaxMs) throw tooSlow(best.ms, best.slowest)
  return best.ms
}

const tooSlow = (ms: number, host: string): EvhaError =>
  blocked(
    `the hosts are too slow for the window: a round over all of them may take ${seconds(roundAtGateMaxMs)}, and the fastest of ${roundsMax} rounds takes ${duration(ms)}; ${host} answers last`,
    `see what keeps ${host} busy: \`uptime\` and \`top\` there. When a round takes ${seconds(roundAtGateMaxMs)} at most: \`evha resume\``,
  )

function overBudget(
  parts: readonly PredictedPart[],
  budgetMs: number,
  delays: GateEvidence['evidence'],
  sealMs: number,
): EvhaError {
  const slowest = parts.reduce((one, other) => (other.p95Ms > one.p95Ms ? other : one))
  const why = delays.map(([label, words]) => `; ${label}: ${words}`).join('')
  return blocked(
    `the chain would be down for up to ${seconds(sumP95(parts))} (p95)${sealMs === 0 ? '' : `, after ${seconds(sealMs)} in which it seals its last transactions`}, longer than the budget of ${seconds(budgetMs)} (window.budgetSeconds); the slowest part is "${windowParts[slowest.name]}" with ${seconds(slowest.p95Ms)}${why}`,
    'make the slow part faster, then `evha resume`, which copies the latest changes and predicts the window again; or allow a longer downtime: `evha resume --budget SECONDS`',
  )
}

export const collectCommitEvidence: MigrationStep<'weighCommit'> = {
  name: 'weighCommit',
  plan: () => ['measure fence, guard, boot ids, warm nodes, room and ports'],
  ...readsOnly,
  verify: async (context) => {
    const roundAtMs = roundWhenWarm(context) ?? (await measureAll(context))
    const stop = fact(context, 'stopSource')
    const noted = notedBefore(context)
    const { warm, queued } = fact(context, 'warmPeers')
    const { equal, manifestSha256, clients, replay } = fact(context, 'proveEqual')
    return done({
      roundAtMs,
      notes:
        typeof queued === 'number' && queued > 0
          ? [`at the cutover, ${queueInWords(queued, hasClients(context))}`]
          : [],
      digest: boundDigest({
        ...planFields(context),
        run: context.run,
        attempt: context.attempt,
        lastHeight: stop.height,
        notedHash: noted.hash,
        manifest: manifestSha256,
        warm,
      }),
      evidence: [
        ['last block', `${stop.height}; last hash read: ${shortHash(noted.hash)} at ${noted.height}`],
        ['same content', `${equal.length} of ${context.peers.length} peers (${manifestSha256.slice(0, 12)})`],
        ...(clients === undefined
          ? []
          : [['clients', standsInWords(clients, stop.height)] satisfies GateEvidence['evidence'][number]]),
        ...(replay === undefined ? [] : [['left to replay', replayInWords(replay)] as const]),
        ...(queued === undefined ? [] : [['queue', queueInWords(queued, hasClients(context))] as const]),
        ['fence', 'holds: the old sequencer cannot start'],
        ['warm', `${warm.join(', ')}: ${warm.length} of the ${context.quorum} that a quorum needs`],
        ['chain is down', seconds(context.now() - stop.stopAtMs)],
      ],
    })
  },
}

/** When the round beside the warm start began; null when it is too old for the gate, or there was none. */
function roundWhenWarm(context: MigrationContext): number | null {
  const roundAtMs = handed.roundAtMs.peek(context)
  return roundAtMs !== undefined && isRecent(roundAtMs, context.now()) ? roundAtMs : null
}

const shortHash = (base64: string) => {
  const hex = Buffer.from(base64, 'base64').toString('hex')
  return `0x${hex.slice(0, 4)}…${hex.slice(-2)}`
}

const ago = (ms: number) =>
  ms < 90_000 ? `${Math.max(0, Math.round(ms / 1000))} s ago` : `${Math.round(ms / 60_000)} min ago`
