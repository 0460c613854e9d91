import { WhyNot } from '../../base/why-not.ts'
import { blocksOfAny, longestGapMs } from '../../chain/blocks.ts'
import { copyRunning, goodFollower } from '../../cluster/copy-running.ts'
import { letLeaderReadDa } from '../../cluster/first-leader.ts'
import { clusterOf } from '../../cluster/found.ts'
import { healthyWithin, waitUntilHealthy } from '../../cluster/healthy.ts'
import { bootstrapAgain, stampOf } from '../../cluster/member/trial/smoke.ts'
import type { TrialContext } from '../../cluster/member/trial/trial.ts'
import { meshCluster } from '../../cluster/mesh.ts'
import { meshIn } from '../../evm/mesh/mesh.ts'
import { removeFullNode } from '../../evm/warm-up/end.ts'
import { endDeadMan } from '../../host/dead-man/commands.ts'
import { allowRaft } from '../../host/fence/permits.ts'
import { readStamp } from '../../host/files/stamp.ts'
import { startAgain } from '../../host/systemd/systemd.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step, waitFor } from '../../step-kit/step.ts'
import { seenUsers } from '../../traffic/users.ts'
import type { ReplaceFacts } from './facts.ts'
import { warmUpScene } from './new-clients.ts'
import {
  hostsThat,
  lateMembers,
  overMembers,
  type ReplaceContext,
  sidesOf,
  waitingIn,
} from './switch/sides.ts'
import { takeNext } from './switch/swap.ts'

/** Nodes that catch up, and replay what their clients lack. */
const wholeTimeoutMs = 180_000

export const joinRest: Step<'joinRest', ReplaceFacts> = {
  name: 'joinRest',
  withoutLost: 'peers',
  plan: () => [
    'copy the newest blocks to each new node, start it in a private network until its Raft directory names the members, then start it beside the others',
    'if the cluster gets smaller: give the members that waited the new member list, one after the other',
    'restart a leader that was elected before it had read DA',
  ],
  apply: async (context) => {
    const check = fact(context, 'check')
    const leavers = check.leaves.map((one) => one.replace(/@.*/, ''))
    // A new member may lead as soon as it starts. Its client connects while the store is copied.
    await meshCluster(context, check, { leavers, waits: 'no' })
    const late: Host[] = []
    for (const host of lateMembers(context)) if (!(await isIn(context, host))) late.push(host)
    if (late.length > 0) {
      await endWarmUp(context, late)
      await copyRunning(context, await goodFollower(context, overMembers(context)), late)
      await onEach(late, (host) => join(context, host))
    }
    await takeLastList(context)
    await letFirstLeaderReadDa(context)
    return meshCluster(context, check)
  },
  verify: async (context, measured) => {
    const { height } = fact(context, 'stopMembers')
    const sides = await sidesOf(context)
    const left = Object.keys(sides).filter((name) => sides[name] === 'waits' || sides[name] === 'aside')
    // They vote and have every block, and would never lead.
    if (left.length > 0)
      return notYet(`${left.join(', ')}: the Raft directory with the new list is not in place yet`)
    const timeoutMs = waitFor(measured, wholeTimeoutMs)
    const healthy = await healthyWithin(context, clusterWith(context), { timeoutMs })
    if (healthy instanceof WhyNot) return notYet(healthy.why)
    const { leader, voting, head } = healthy
    const blocks = await blocksOfAny(
      context,
      [context.source, ...context.peers],
      height,
      Math.min(head, height + 2),
    )
    if (blocks === null) throw stuck(`no member serves the blocks after ${height}`)
    return done({
      leader,
      voting,
      head,
      gapMs: longestGapMs(blocks),
      ...meshIn(measured),
      ...(await seenUsers(context)),
    })
  },
  keepsJournal: 'first',
}

const clusterWith = (context: ReplaceContext) => clusterOf(context, fact(context, 'check'))

async function isIn(context: ReplaceContext, host: Host): Promise<boolean> {
  const { spec } = host
  if (hostsThat(context, 'stays').includes(host)) return (await sidesOf(context))[spec.name] === 'over'
  return isUnitUp(context, host)
}

/**
 * Two nodes would lead a client to two heads. And no client may be ahead of the store that its node gets: ev-reth does not go back far
 * (node.md: ev-reth).
 */
async function endWarmUp(context: ReplaceContext, late: readonly Host[]): Promise<void> {
  const scene = warmUpScene(context)
  if (scene === null) return
  await onEach(
    late.filter((host) => scene.peers.includes(host)),
    (host) => removeFullNode(scene, host),
  )
}

async function join(context: ReplaceContext, host: Host): Promise<void> {
  const { spec } = host
  if (hostsThat(context, 'stays').includes(host)) {
    await runOk(context, host, endDeadMan(spec))
    await runOk(context, host, takeNext(context, spec))
    return
  }
  // Nothing of it is staged: it is tried as the member that it will be.
  const scene: TrialContext = { ...context, facts: { check: fact(context, 'check') }, besideLive: false }
  if ((await runOk(context, host, readStamp(spec))) !== stampOf(scene)) await bootstrapAgain(scene, host)
  await runOk(context, host, allowRaft(spec))
  await runOk(context, host, startAgain(spec.unit))
}

/** Those that waited with the old list have everything but the new one. All others have to be in: each is away for a moment. */
async function takeLastList(context: ReplaceContext): Promise<void> {
  const sides = await sidesOf(context)
  for (const host of hostsThat(context, 'stays')) {
    const { name } = host.spec
    const waits = context.dryRun
      ? waitingIn(context).spare && fact(context, 'startWaiting').waits.includes(name)
      : sides[name] === 'waits'
    if (!waits) continue
    if (!context.dryRun) await waitUntilHealthy(context, clusterWith(context), { timeoutMs: wholeTimeoutMs })
    await runOk(context, host, takeNext(context, host.spec))
  }
}

/** All members have just started, so the first leader may lack the last submissions of the old one. */
function letFirstLeaderReadDa(context: ReplaceContext): Promise<boolean> {
  const cluster = clusterWith(context)
  return letLeaderReadDa(context, {
    members: cluster.members,
    pace: fact(context, 'check'),
    leader: async () => (await waitUntilHealthy(context, cluster, { timeoutMs: wholeTimeoutMs })).leader,
  })
}
