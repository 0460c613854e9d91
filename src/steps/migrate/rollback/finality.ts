import { highest, progressOf } from '../../../chain/da/progress.ts'
import { leaderAmong } from '../../../chain/leader.ts'
import { type FinalityAtStop, finalityAtStop, knowsDa } from '../../../cluster/single/keep-finality.ts'
import { readConfig } from '../../../evnode/config/config.ts'
import { guardFiles } from '../../../host/guard/member-guard.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import type { Risky } from '../../../step-kit/risk.ts'
import { orNull, until } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import type { DaRead } from './read-da.ts'

const paceOf = async (context: MigrationContext, leader: Host) =>
  (await orNull(context, () => configOn(context, leader))) ?? readConfig('')

/** Without a leader nothing is submitted any more, so a member that has caught up stays so. */
async function caughtUp(context: MigrationContext): Promise<string[]> {
  const all = await progressOf(context, context.nodes)
  return all.filter(({ included }) => included >= highest(all, 'submitted')).map(({ host }) => host.spec.name)
}

/** A guard moves the lead within this time (docs/da.md#finality-after-a-failover). */
const healsWithinMs = 180_000

/** Whether the leader knows DA, or the one that its guard gives the lead to. The guard needs a spare vote for that. */
async function isOrGetsHealed(context: MigrationContext, leader: Host): Promise<boolean> {
  const pace = await paceOf(context, leader)
  if (await knowsDa(context, leader, pace)) return true
  const isGuarded = await orNull(context, () => isUnitUp(context, leader, guardFiles(leader.spec).guard))
  if (isGuarded !== true || (await progressOf(context, context.nodes)).length <= context.quorum) return false
  context.tell(
    `finality is stuck on the leader ${leader.spec.name}, so evha waits up to three minutes for its guard; \`evha recover\` goes back without that wait`,
  )
  const healed = await until(context, { timeoutMs: healsWithinMs, everyMs: 1_000 }, async () => {
    const next = await leaderAmong(context, context.nodes)
    return (next !== undefined && (await knowsDa(context, next, pace))) || null
  })
  return healed === true
}

const stuckLabel = 'stuck finality'

/** With a leader that is seen to be stuck, the loss is certain. Without a leader it is not known, and the chain is down meanwhile. */
export const finalityRisk = (rows: GateEvidence['evidence']): Risky =>
  rows.some(([label]) => label === stuckLabel)
    ? { risk: { name: 'finality', says: 'no block would become final any more; `evha recover` avoids that' } }
    : {}

/** What the gate says when evha knows of no store that keeps finality. */
export async function finalityRows(
  context: MigrationContext,
  da: DaRead | null,
): Promise<GateEvidence['evidence']> {
  const { facts, nodes, source } = context
  // The cluster has submitted nothing, and the sequencer has saved its own submissions.
  if (da !== null && da.highest <= (facts.stopSource?.height ?? da.highest)) return []
  const leader = await leaderAmong(context, nodes)
  const isKept =
    leader === undefined ? (await caughtUp(context)).length > 0 : await isOrGetsHealed(context, leader)
  if (isKept) return []
  const { name } = source.spec
  const who = leader === undefined ? 'no running member has' : `the leader ${leader.spec.name} has not`
  const risk = `may stop for good on ${name}: ${who} seen all submitted blocks on DA`
  // With --confirm no gate is printed.
  context.tell(`finality ${risk}`)
  return [
    [leader === undefined ? 'finality' : stuckLabel, risk],
    [
      'to keep it',
      `do not approve, and type \`evha recover RUNBOOK\`. It lets ${name} read DA before it continues alone`,
    ],
  ]
}

/** Prepares the stop of these running members. */
export async function finalityAmong(
  context: MigrationContext,
  running: readonly Host[],
): Promise<FinalityAtStop> {
  const leader = await leaderAmong(context, running)
  if (leader !== undefined)
    return finalityAtStop({ ...context, nodes: running }, leader, await paceOf(context, leader))
  const readDa = await caughtUp(context)
  return { readDa: () => Promise.resolve(readDa) }
}
