import { advice, cited } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { splitMember } from '../../base/host-port.ts'
import { quorumOf } from '../../base/quorum.ts'
import { isIn, probeMembers } from '../../cluster/members.ts'
import { isOpen } from '../../host/links.ts'
import { raftMembers } from '../../host/members.ts'
import { tellProxies } from '../../traffic/proxies.ts'
import { askProxy } from '../../traffic/proxy-socket.ts'
import type { Change } from './facts.ts'
import { named, type ReplaceContext } from './switch/sides.ts'

/**
 * The members that stay, come and leave. Throws EvhaError 'blocked' for a change that is impossible in one run.
 * `before` are the members that Raft lists now.
 */
export function changeTo(context: ReplaceContext, before: readonly string[]): Change {
  const wanted = raftMembers(context.runbook)
  const names = context.nodes.map(({ spec }) => spec.name)
  const change = {
    stays: names.filter((_, i) => before.includes(wanted[i] ?? '')),
    comes: names.filter((_, i) => !before.includes(wanted[i] ?? '')),
    leaves: before.filter((one) => !wanted.includes(one)),
  }
  refuseImpossible(context, before, change)
  return change
}

function refuseImpossible(
  { source, quorum }: ReplaceContext,
  before: readonly string[],
  { stays, leaves }: Change,
): void {
  if (!stays.includes(source.spec.name))
    throw blocked(
      `${source.spec.name} is not a member at ${source.spec.address} yet, but the runbook has it as \`source\``,
      'set `source: NODE` in the runbook to a member that stays in the cluster',
    )
  const oldQuorum = quorumOf(before.length)
  if (leaves.length >= oldQuorum)
    throw blocked(
      `you are removing a majority of the members, ${leaves.length} of ${before.length}: they could continue as a cluster of their own, and fork the chain`,
      `remove fewer than ${oldQuorum} members at once, and type the command again for the rest`,
    )
  if (stays.length < quorum)
    throw blocked(
      `${stays.length} members stay, and the new cluster needs ${quorum} to make a block`,
      'add fewer nodes at once, and type the command again for the rest',
    )
}

/** A name may stay only with the host that has that member, because only there evha can end it. */
export function refuseSameName({ comes, leaves }: Change, moved: Readonly<Record<string, string>>): void {
  for (const name of comes) {
    const old = leaves.find((one) => one.startsWith(`${name}@`))
    if (old !== undefined && moved[name] !== old)
      throw blocked(
        `${name} is a member at another address, ${old}, and its host in the runbook does not have that member's files`,
        `if only its address has changed, correct its \`ssh\`. Give a new host a name of its own: the old ${name} may come back, and two nodes of one name would disturb the elections`,
      )
  }
}

/**
 * evha cannot reach a leaving member. While it runs it may lead and sign a block that the others never get, and they
 * would sign that height again.
 */
export async function refuseLeaversUp(
  context: ReplaceContext,
  { stays, leaves }: Change,
  then = cited('resume'),
): Promise<void> {
  const { source } = context
  const up: { name: string; host: string }[] = []
  for (const one of leaves) {
    const { name = one, host = '', port = 0 } = splitMember(one) ?? {}
    if (await isOpen(context, source, { host, port })) up.push({ name, host })
  }
  if (up.length === 0) return
  const isOne = up.length === 1
  // A leader that is stopped by hand loses what it has not sealed. After a restart of the cluster another node leads.
  const served = (await tellProxies(context, askProxy, () => undefined)).flatMap(({ open }) => open)
  const leader = up.find(({ name }) => served.includes(name))
  const first =
    leader === undefined || context.runbook.traffic.route?.forWallets
      ? ''
      : advice`${leader.name} is the leader and holds users' transactions: ${cited('restart', { runbook: null, node: leader.name })} with the old runbook hands the leadership over without losing any. Once it is a follower, `
  const staying = await probeMembers(context, named(context, stays))
  const leads = staying.find(({ isLeader }) => isLeader)?.host.spec.name ?? leader?.name
  const lead =
    leads !== undefined
      ? `. ${leads} leads`
      : staying.every(isIn)
        ? `. No member that stays leads, so the leader would probably leave`
        : ''
  throw blocked(
    `${up.map(({ name }) => name).join(' and ')} ${isOne ? 'is being removed but still runs: it' : 'are being removed but still run: they'} may sign a block that the other members never get${lead}`,
    advice`if you did not mean that, this runbook is outdated: use the current one. Otherwise, ${first}on ${up.map(({ host }) => host).join(' and on ')}: systemctl disable --now ${source.spec.unit}; the chain continues with the others. Then type ${then}`,
  )
}
