import { restartUnit } from '../host/systemd/systemd.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { Host, StepContext } from '../step-kit/step.ts'
import { type Stopping, withoutIntake } from '../traffic/intake.ts'
import { beforeLeaderLeaves, leaderMissesDa } from './da-turns.ts'

/** Members that have all just started. */
interface NewCluster {
  readonly members: readonly Host[]
  readonly pace: Stopping['pace']
  /** The leader's name while all members vote; else null. */
  leader(): Promise<string | null>
}

/** Restarts a first leader that lacks earlier submissions, because only a follower reads DA. True when it did. */
export async function letLeaderReadDa(context: StepContext<unknown>, cluster: NewCluster): Promise<boolean> {
  if (context.dryRun) return false
  const { members, pace } = cluster
  const leader = await cluster.leader()
  const host = members.find(({ spec }) => spec.name === leader)
  // With a member lost, the restart of another one may cost the quorum.
  if (leader === null || host === undefined || members.length <= context.quorum) return false
  if (!(await leaderMissesDa(context, { members, leader }))) return false
  await beforeLeaderLeaves(context, { members, leader }, true)
  // A later leader has read DA as a follower.
  if ((await cluster.leader()) !== leader) return false
  context.tell(`${leader} was elected before it had read DA, so finality is stuck on it; restarting it`)
  await withoutIntake(context, { who: [host], pace, until: 'empty' }, () =>
    runOk(context, host, restartUnit(host.spec.unit)),
  )
  return true
}
