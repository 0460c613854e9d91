import { advice, cited, thenResume } from '../../../base/advice.ts'
import { blocked, type EvhaError } from '../../../base/errors.ts'
import { duration } from '../../../base/time-words.ts'
import type { DaPlace } from '../../../chain/da/places.ts'
import { untriedStopRows } from '../../../cluster/member/trial/stop.ts'
import { distances, replayLeft } from '../../../evm/warm-up/distances.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { inspectResources } from '../../../host/inspect.ts'
import { holdsForNodes } from '../../../runbook/traffic.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import { fact } from '../../../step-kit/step.ts'
import type { PredictedPart } from '../../../step-kit/window-figures.ts'
import { sealingMs } from '../../../traffic/intake.ts'
import { roundAtGateMaxMs } from '../cutover/round.ts'
import type { LastPass, MigrationContext, MigrationFacts } from '../facts.ts'
import { coldClients, coldInWords } from './cold-clients.ts'
import { inspectDa, slowDaInWords } from './da.ts'
import { lastPassOf } from './fresh-copies.ts'
import { openingInWords, predictWindow, seconds, sumP95, windowParts, withColdClient } from './prediction.ts'
import { refuseUnstartable } from './startable.ts'

/** The predicted downtime, and the measurements behind it. */
export interface Forecast {
  readonly parts: readonly PredictedPart[]
  readonly pass: LastPass
  readonly daHeight: number | null
  readonly daAnswerMs: number
  readonly daPlaces: readonly DaPlace[]
  /** How far each execution client is behind; null on a chain without them. */
  readonly clients: Awaited<ReturnType<typeof distances>> | null
  /** What makes this window longer than usual, as rows of the gate. */
  readonly delays: GateEvidence['evidence']
}

/** Measures hosts, DA and execution clients, and predicts the downtime part by part. */
export async function forecastDowntime(
  context: MigrationContext,
  measured: Partial<MigrationFacts['weighCutover']>,
): Promise<Forecast> {
  const roundMs = await measureRound(context)
  const {
    height: daHeight,
    answerMs: daAnswerMs,
    pollsDa,
    places: daPlaces,
  } = await inspectDa(context, roundMs)
  const pass = measured.pass ?? lastPassOf(context)
  const { opening, stopTrial } = measured
  const opened = opening === undefined ? {} : { opening }
  const clients = hasClients(context) ? await distances(context) : null
  const replay = clients === null ? null : replayLeft(context, clients)
  const usual = predictWindow(context, {
    roundMs,
    pass,
    daAnswerMs,
    pollsDa,
    ...opened,
    ...(stopTrial === undefined ? {} : { stop: stopTrial.seen }),
    ...(replay === null ? {} : { replay }),
  })
  const cold = await coldClients(context)
  const parts = cold.length === 0 ? usual : withColdClient(usual)
  const delays = [
    ...untriedStopRows(stopTrial?.seen),
    ...(opening === undefined ? [] : [['store', openingInWords(opening)] as const]),
    ...(daAnswerMs === 0 ? [] : [['slow DA', slowDaInWords(daAnswerMs, pollsDa)] as const]),
    ...(cold.length === 0 ? [] : [['just started', coldInWords(cold)] as const]),
  ]
  return { parts, pass, daHeight, daAnswerMs, daPlaces, clients, delays }
}

/** The chain still runs, so a host gets half a minute to finish what keeps it busy. */
const [roundsMax, roundPauseMs] = [12, 2_000]

/**
 * The duration of one inspection of all hosts, in ms; the decision consists of such rounds. Throws when a peer could not start, or
 * when the window's own round would be too slow.
 */
async function measureRound(context: MigrationContext): Promise<number> {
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
    `the hosts are too slow for the cutover: inspecting all of them may take ${seconds(roundAtGateMaxMs)} at most, but the fastest of ${roundsMax} tries took ${duration(ms)}; ${host} answers last`,
    advice`see what keeps ${host} busy: \`uptime\` and \`top\` there. When it answers within ${seconds(roundAtGateMaxMs)}: ${cited('resume')}`,
  )

export const budgetMsOf = ({ runbook }: MigrationContext) => runbook.window.budgetSeconds * 1_000

export function refuseOverBudget(context: MigrationContext, { parts, delays }: Forecast): void {
  const budgetMs = budgetMsOf(context)
  const sealMs = holdsForNodes(context.runbook.traffic) ? sealingMs(fact(context, 'check')) : 0
  if (sumP95(parts) + sealMs <= budgetMs) return
  const slowest = parts.reduce((one, other) => (other.p95Ms > one.p95Ms ? other : one))
  const why = delays.map(([label, words]) => `; ${label}: ${words}`).join('')
  throw blocked(
    `the chain would be down for up to ${seconds(sumP95(parts))} (p95)${sealMs === 0 ? '' : `, after ${seconds(sealMs)} in which it seals its last transactions`}, longer than the budget of ${seconds(budgetMs)} (window.budgetSeconds); the slowest part is "${windowParts[slowest.name]}" with ${seconds(slowest.p95Ms)}${why}`,
    advice`make the slow part faster, ${thenResume}, which copies the latest changes and predicts the downtime again; or allow a longer downtime: ${cited('resume', { budget: 'SECONDS' })}`,
  )
}
