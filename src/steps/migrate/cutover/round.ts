import { advice, cited, thenResume } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import { type HostInspection, inspectResources } from '../../../host/inspect.ts'
import type { NodeStart } from '../../../step-kit/facts.ts'
import { onEach, stuck } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { refuseWithoutQuorum } from '../gates/startable.ts'
import { storeLockDir } from './store-lock.ts'
import { verifyFenced } from './try-the-fence.ts'

/** A round is one inspection of all hosts at once. The decision rests on one round, which may not be older than this. */
export const roundMaxMs = 2_000

/** A round of 0.85 s at the gate has taken over 2 s beside starting nodes. */
export const roundAtGateMaxMs = 800

/** What the decision is expected to need after its round. If it needs more, it repeats the round. */
const decidingMs = 500

/** True if a round that began then will still count at the decision. */
export function isRecent(roundAtMs: number, nowMs: number): boolean {
  const ageMs = nowMs - roundAtMs
  return ageMs >= 0 && ageMs <= roundMaxMs - decidingMs
}

/** A slow round is repeated whole, because nothing is decided yet. Nodes that start keep their hosts busy for some seconds. */
const roundsMax = 6

/**
 * One round over all hosts. Throws the first condition that no longer holds, or when no round was fast enough. Returns
 * when the round began, epoch ms, so all of it was seen after that.
 */
export async function measureAll(context: MigrationContext): Promise<number> {
  let tookMs = 0
  for (let round = 0; round < roundsMax; round++) {
    const startedMs = context.now()
    refuseSpentBudget(context, startedMs)
    await measureOnce(context, fact(context, 'warmPeers'))
    tookMs = context.now() - startedMs
    if (tookMs <= roundMaxMs) return startedMs
  }
  throw new EvhaError({
    kind: 'failed',
    message: `the last inspection of all hosts took ${tookMs} ms, more than ${roundMaxMs} ms, so its results may be out of date`,
    changedAnything: 'no',
    retryable: true,
    hint: advice`see which host is slow: \`time ssh HOST uptime\`; ${thenResume}`,
  })
}

export function refuseSpentBudget(
  { windowDeadlineMs }: MigrationContext,
  atMs: number,
  message = 'the downtime budget is used up',
): void {
  if (windowDeadlineMs === null || atMs < windowDeadlineMs) return
  throw new EvhaError({
    kind: 'budget',
    message,
    changedAnything: 'no',
    retryable: false,
    hint: advice`the run goes back to the single sequencer; ${cited('resume', { budget: 'SECONDS' })} tries again with a higher budget`,
  })
}

/**
 * The warm nodes and their starts. `isComing` names those that are still starting; the caller checks these afterwards.
 */
export interface Warm {
  readonly warm: readonly string[]
  readonly started: Readonly<Record<string, NodeStart>>
  readonly isComing?: (name: string) => boolean
}

/** Inspects every host at once and throws the first condition that no longer holds. */
export async function measureOnce(context: MigrationContext, warm: Warm): Promise<void> {
  const { source } = context
  const [inspections, storeLock] = await Promise.all([
    onEach(context.nodes, async (host) => {
      const look = await inspectResources(context, host)
      refuseUnexpectedState(context, host, look, warm)
      return look
    }),
    context.ops.statusOfDetached(source.remote, storeLockDir(context)),
  ])
  refuseWithoutQuorum(context, inspections, warm.warm)
  if (storeLock.kind !== 'running')
    throw stuck(`${source.spec.name}: the process that held the lock on the store is gone`)
  const noted = fact(context, 'arm').bootIds
  const rebooted = Object.keys(noted).filter((name) => inspections[name]?.bootId !== noted[name])
  if (rebooted.length > 0) throw stuck(`${rebooted.join(', ')}: rebooted during the cutover`)
}

/**
 * Throws unless the host is as the decision needs it: the source fenced and down, the warm peers up, all others down.
 */
function refuseUnexpectedState(
  context: MigrationContext,
  host: Host,
  look: HostInspection,
  { warm, started, isComing }: Warm,
): void {
  const { name, unit: unitName } = host.spec
  const { unit } = look
  if (host === context.source) {
    const fenced = verifyFenced(host, look)
    if (!fenced.done) throw stuck(fenced.why)
    if (unit.active !== 'inactive' || unit.invocation !== fact(context, 'fence').invocation)
      throw stuck(`${name}: ${unitName} was started again since the stop`)
    return
  }
  if (!warm.includes(name)) {
    if (unit.active === 'inactive' || unit.active === 'failed') return
    throw stuck(`${name}: ${unitName} runs, but evha did not start it`)
  }
  if (isComing?.(name) === true) return
  if (unit.active !== 'active' || unit.invocation !== started[name]?.invocation)
    throw stuck(`${name}: the waiting node did not stay up (${unit.active}, ${unit.result})`)
}
