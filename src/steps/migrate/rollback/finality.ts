import { highest, progressOf } from '../../../chain/da/progress.ts'
import { heightOf } from '../../../chain/head.ts'
import { leaderAmong } from '../../../chain/leader.ts'
import { type FinalityAtStop, finalityAtStop, knowsDa } from '../../../cluster/single/keep-finality.ts'
import { readConfig } from '../../../evnode/config/config.ts'
import { guardFiles } from '../../../host/guard/member-guard.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import type { Risky } from '../../../step-kit/risk.ts'
import { onEach, orNull, until } from '../../../step-kit/run-command.ts'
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

/** A follower reads DA within some of its blocks. */
const readsWithinMs = 20_000

/**
 * Whether a member that has caught up on DA also has the highest store, because the sequencer continues from that.
 * What a stopped store has seen on DA is unknown, and so is the height of a node that runs and does not answer.
 */
async function isKeptWithoutLeader(context: MigrationContext, stoppedAt: number): Promise<boolean> {
  const heads = await onEach(context.nodes, (host) =>
    orNull(
      context,
      async () =>
        (await heightOf(context, host)) ??
        ((await isUnitUp(context, host)) ? Number.POSITIVE_INFINITY : null),
    ),
  )
  const top = Math.max(stoppedAt, ...Object.values(heads).map((head) => head ?? 0))
  const holders = Object.keys(heads).filter((name) => heads[name] === top)
  if (holders.length === 0 || !Number.isFinite(top)) return false
  const isRead = async () => (await caughtUp(context)).some((name) => holders.includes(name)) || null
  return (await until(context, { timeoutMs: readsWithinMs, everyMs: 500, dryRun: true }, isRead)) === true
}

/** The gate's rows, and the loss that a script must accept, when evha knows of no store that keeps finality. */
export async function inspectFinality(
  context: MigrationContext,
  da: DaRead | null,
  stoppedAt: number,
): Promise<Risky & { readonly rows: GateEvidence['evidence'] }> {
  const { facts, nodes, source, runbook } = context
  // The cluster has submitted nothing, and the sequencer has saved its own submissions.
  if (da !== null && da.highest <= (facts.stopSource?.height ?? da.highest)) return { rows: [] }
  const leader = await leaderAmong(context, nodes)
  const isKept =
    leader === undefined
      ? await isKeptWithoutLeader(context, stoppedAt)
      : await isOrGetsHealed(context, leader)
  if (isKept) return { rows: [] }
  const { name } = source.spec
  const who =
    leader === undefined
      ? 'no member with the highest block is known to have'
      : `the leader ${leader.spec.name} has not`
  const risk = `may stop for good on ${name}: ${who} seen all submitted blocks on DA`
  // With --confirm no gate is printed.
  context.tell(`finality ${risk}`)
  return {
    risk: {
      name: 'finality',
      says: 'finality may stop for good; `evha recover` avoids that',
    },
    rows: [
      [leader === undefined ? 'finality' : 'stuck finality', risk],
      [
        'to keep it',
        `do not approve, and type \`evha recover RUNBOOK\`. It lets ${name} read DA before it continues alone`,
      ],
      [
        'to accept it',
        `approve at a terminal; a script adds --confirm finality=${runbook.chain} to its --confirm rollback`,
      ],
    ],
  }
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
