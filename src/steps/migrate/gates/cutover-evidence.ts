import { advice, cited, thenResume } from '../../../base/advice.ts'
import { headOf } from '../../../chain/head.ts'
import { changedSinceTrial } from '../../../check/preflight/starts/changes.ts'
import { listTrials, withStarts } from '../../../check/preflight/starts/prove.ts'
import { tryStop } from '../../../cluster/member/trial/stop.ts'
import { meshIn, meshPlan } from '../../../evm/mesh/mesh.ts'
import { hasClients, keepWarm } from '../../../evm/warm-up/warm-up.ts'
import { inspectResources } from '../../../host/inspect.ts'
import { boundDigest } from '../../../step-kit/approval-digest.ts'
import type { GateEvidence, Head } from '../../../step-kit/facts.ts'
import { onEach, stuck, until } from '../../../step-kit/run-command.ts'
import { done, fact, notYet } from '../../../step-kit/step.ts'
import { keepRoute, routeNote, tryHold } from '../../../traffic/keep-route.ts'
import { routeNotes } from '../../../traffic/talkers/route.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { cutoverRows } from './cutover-rows.ts'
import { proveCutover } from './cutover-starts.ts'
import { budgetMsOf, forecastDowntime, refuseOverBudget } from './forecast.ts'
import { keepCopiesFresh } from './fresh-copies.ts'
import { joinPools } from './join-pools.ts'
import { planFields } from './plan-fields.ts'
import { sumP50, sumP95 } from './prediction.ts'
import { refuseUnstartable } from './startable.ts'

/** The cutover gate: brings everything up to date, and predicts the downtime before the operator approves it. */
export const collectCutoverEvidence: MigrationStep<'weighCutover'> = {
  name: 'weighCutover',
  plan: (context) => [
    ...(hasClients(context) ? [meshPlan] : []),
    ...(context.runbook.traffic.route === null
      ? []
      : ['install the proxies, and test that each finds the sequencer and can hold a request']),
    'check the disk space of every host, and the ports of every peer',
    'show what has changed on the hosts, and prepare the members again with it; test that each member and the sequencer can start',
    'run the binary as the sequencer of a throwaway chain, and stop it as the cutover will',
    "ask each member's DA node with the member's token whether it may submit",
    'predict the downtime, and compare it with the budget',
  ],
  apply: async (given) => {
    // A full disk or a taken port would fail the trials with a less clear error.
    refuseUnstartable(given, await onEach(given.nodes, (host) => inspectResources(given, host)))
    const proved = await proveCutover(given)
    const [context, provedMs] = [withRenewed(given, proved), given.now()]
    const stopTrial = await tryStopOnce(context)
    await keepRoute(context)
    // Users notice the trial, so it is made once.
    if (context.facts.weighCutover === undefined) await tryHold(context)
    const warmedUp = hasClients(context) ? { warmedUp: await keepWarm(context) } : {}
    const mesh = await joinPools(context, context.facts.weighCutover?.mesh)
    const fresh = await keepCopiesFresh(context)
    // The work above may have taken hours.
    const isStale =
      context.now() - provedMs > provedFreshMs || (await changedSinceTrial(context, context.nodes)) !== ''
    return {
      stopTrial,
      ...warmedUp,
      ...mesh,
      ...fresh,
      ...(isStale ? await proveAgain(context, proved) : proved),
    }
  },
  changesOnly: async (context) => {
    await listTrials(context, 'cutover', [context.source])
    await tryStopOnce(context)
  },
  verify: async (given, measured) => {
    if (measured === undefined) return notYet('the trial starts have not run yet')
    const context = withRenewed(given, measured)
    const head = await requireHead(context)
    const forecast = await forecastDowntime(context, measured)
    refuseOverBudget(context, forecast)
    const notes = await routeNotes(context)
    const { opening, stopTrial, warmedUp, mesh, renews = {} } = measured
    const { parts, pass, daHeight, daAnswerMs } = forecast
    const gate: MigrationFacts['weighCutover'] = {
      pass,
      ...(opening === undefined ? {} : { opening }),
      ...(stopTrial === undefined ? {} : { stopTrial }),
      daHeight,
      daAnswerMs,
      notes,
      routeStays: routeNote(context),
      ...meshIn(measured),
      ...(warmedUp === undefined ? {} : { warmedUp }),
      renews,
      digest: boundDigest({ ...planFields(context), predictionBoundMs: budgetMsOf(context) }),
      predictedMs: sumP50(parts),
      predictedP95Ms: sumP95(parts),
      parts,
      evidence: await cutoverRows(context, head, forecast, { notes, mesh }),
    }
    return done(withStarts(gate, measured))
  },
}

/** Each binary is tried once. */
async function tryStopOnce(
  context: MigrationContext,
): Promise<NonNullable<MigrationFacts['weighCutover']['stopTrial']>> {
  const { source, facts } = context
  const { binarySha256 } = fact(context, 'check')
  const earlier = facts.weighCutover?.stopTrial
  if (earlier?.binarySha256 === binarySha256) return earlier
  const cure = advice`use a newer evha, or a release of the node that this evha knows. The chain keeps running, and ${cited('abort')} ends this run`
  return { binarySha256, seen: await tryStop(context, source, { binary: source.spec.binary, cure }) }
}

/** Older trial starts are repeated before the gate is shown. */
const provedFreshMs = 60_000

/** The context with the facts of earlier steps that the gate has read again. */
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

/** A sequencer that was just restarted answers within some seconds. */
const headMs = 10_000

async function requireHead(context: MigrationContext): Promise<Head> {
  const { source } = context
  const head = await until(context, { timeoutMs: headMs, everyMs: 200 }, () => headOf(context, source))
  if (head === null)
    throw stuck(
      `${source.spec.name}: its RPC does not report its head`,
      advice`check that the chain runs, ${thenResume}`,
    )
  return head
}
