import { WhyNot } from '../base/why-not.ts'
import { blocksOfAny, longestGapMs } from '../chain/blocks.ts'
import { killUnit, startUnit, stopUnit } from '../host/systemd/systemd.ts'
import { runOk, stuck, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { type Expected, inspectCluster } from './converged.ts'
import { highestHead, probeMembers } from './members.ts'
import { whoLeads } from './who-leads.ts'

/** What the death of a leader cost. */
export interface Failover {
  readonly killed: string
  readonly leader: string
  /** From the time of the last block before the kill to the time of the first one after it. */
  readonly gapMs: number
  /** From the kill until every node votes again. */
  readonly allVotingMs: number
}

/** The election, systemd's restart of the node and its catching up can take a minute with the leader's P2P wait. */
const healTimeoutMs = 120_000

/** Waits until every member votes. */
export async function settled(
  context: CommonContext,
  members: readonly Host[],
  expected: Expected,
): Promise<{ readonly leader: Host; readonly head: number }> {
  const seen = await until(context, { timeoutMs: healTimeoutMs, everyMs: 250 }, async () => {
    const cluster = await inspectCluster(context, members, expected)
    return cluster instanceof WhyNot || cluster.leader === '' ? null : cluster
  })
  const leader = members.find(({ spec }) => spec.name === seen?.leader)
  if (seen === null || leader === undefined) throw stuck('the cluster did not settle before the failover')
  return { leader, head: seen.head }
}

/** Kills the leader as a host failure would, and waits until another one leads and every node is back. */
export async function failOver(
  context: CommonContext,
  members: readonly Host[],
  expected: Expected,
): Promise<Failover> {
  const { leader, head } = await settled(context, members, expected)
  const killedAtMs = context.now()
  await runOk(context, leader, killUnit(leader.spec.unit))
  // systemd would have it back before the election, which it may then win.
  await runOk(context, leader, stopUnit(leader.spec.unit))
  const inspectOthers = async () => {
    const others = (await probeMembers(context, members)).filter(({ host }) => host !== leader)
    return { others, height: highestHead(others) }
  }
  // The head that the killed leader left; the others may still receive a block or two of it.
  const { height: left } = await inspectOthers()
  const after = await until(context, { timeoutMs: healTimeoutMs, everyMs: 100 }, async () => {
    const { others, height } = await inspectOthers()
    if (height <= Math.max(left, head) + 2) return null
    const name = await whoLeads(context, others)
    const next = others.find(({ host }) => host.spec.name === name)?.host
    return next === undefined ? null : { next, height }
  })
  await runOk(context, leader, startUnit(leader.spec.unit))
  if (after === null)
    throw stuck(
      `no other node became the leader within ${healTimeoutMs / 1_000} s after ${leader.spec.name} was killed`,
    )
  const blocks = await blocksOfAny(context, [after.next, ...members], head, after.height)
  if (blocks === null) throw stuck('no member serves the blocks around the failover')
  const healed = await until(context, { timeoutMs: healTimeoutMs, everyMs: 250 }, async () => {
    const cluster = await inspectCluster(context, members, expected)
    return cluster instanceof WhyNot ? null : cluster
  })
  if (healed === null) throw stuck(`not every node voted again within ${healTimeoutMs / 1_000} s`)
  return {
    killed: leader.spec.name,
    leader: after.next.spec.name,
    gapMs: longestGapMs(blocks),
    allVotingMs: context.now() - killedAtMs,
  }
}
