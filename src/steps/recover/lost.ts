// What the hosts that do not answer over SSH may still do, or may have signed.

import { blocked } from '../../base/errors.ts'
import { splitMember } from '../../base/host-port.ts'
import { quorumOf } from '../../base/quorum.ts'
import { readMembership } from '../../check/inspect/membership.ts'
import { unlistedMembers } from '../../check/rules/membership.ts'
import { probeMembers } from '../../cluster/members.ts'
import type { NodeAnswers } from '../../cluster/single/ranking.ts'
import type { Unseen } from '../../cluster/single/unseen.ts'
import { defaultP2pPort } from '../../evnode/config/config.ts'
import { isOpen } from '../../host/links.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { onEach } from '../../step-kit/run-command.ts'
import type { Survey } from './facts.ts'
import { having, hostNamed, type RecoverContext, storesIn } from './survey.ts'

/**
 * The lost hosts whose member still runs, seen from a host that answers. Throws when the chain may continue on the lost
 * hosts: they are a quorum, or the source runs alone.
 */
export async function stillRunning(context: RecoverContext, seen: Survey): Promise<string[]> {
  const from = hostNamed(context, Object.keys(seen.roles)[0] ?? '')
  const [open, isSourceUp] = await Promise.all([
    onEach(
      seen.lost.map((name) => hostNamed(context, name)),
      ({ spec }) => isOpen(context, from, { host: spec.address, port: spec.raftPort }),
    ),
    lostSourceListens(context, seen),
  ])
  const running = seen.lost.filter((name) => open[name] === true)
  const { name } = context.source.spec
  if (isSourceUp && !running.includes(name))
    throw blocked(
      `${name} does not answer over SSH, but its node runs without Raft; a second sequencer would fork the chain`,
      `restore SSH to ${name}, or power it off; then type the command again`,
    )
  if (running.length < context.quorum) return running
  throw blocked(
    `${running.join(', ')} do not answer over SSH, but their members run and are a majority; a single sequencer beside them would fork the chain`,
    'restore SSH to these hosts, or power them off; then type the command again',
  )
}

/**
 * Members of the cluster that the runbook lacks, so evha cannot fence them. Throws when they and the `running` lost hosts
 * are a quorum. It asks for no other runbook, because an unfinished replacement leaves such a list behind.
 */
export async function unlistedIn(
  context: RecoverContext,
  seen: Survey,
  running: readonly string[],
): Promise<string[]> {
  const members = having(context, seen, 'member')
  const named = await readMembership(context, await probeMembers(context, members))
  const unlisted = unlistedMembers(context.runbook, named)
  const [from] = members
  if (from === undefined || unlisted.length === 0) return []
  const open = await Promise.all(
    unlisted.map((member) => {
      const { host = '', port = 0 } = splitMember(member) ?? {}
      return isOpen(context, from, { host, port })
    }),
  )
  const up = [...running, ...unlisted.filter((_, k) => open[k])]
  const size =
    named.find(({ members: all }) => unlisted.every((one) => all.includes(one)))?.members.length ?? 0
  if (up.length < quorumOf(size)) return unlisted
  throw blocked(
    `${up.join(', ')} run as members that evha cannot fence, and are a majority; a single sequencer beside them would fork the chain`,
    'write all members into the runbook, or power their hosts off; then type the command again',
  )
}

/** P2P is the one port of a single sequencer that every peer can reach. */
async function lostSourceListens(context: RecoverContext, seen: Survey): Promise<boolean> {
  const { name, address, p2pPort } = context.source.spec
  const [from] = storesIn(context, seen)
  if (from === undefined || !seen.lost.includes(name)) return false
  const config = await configOn(context, from)
  const listed = config.p2pPeers.map((peer) => peer.split('/')).find((parts) => parts[2] === address)?.[4]
  const port = Number(listed ?? p2pPort ?? config.p2pPort ?? defaultP2pPort)
  return isOpen(context, from, { host: address, port })
}

/** Raft shows the last block of a cluster to a quorum. Nobody need have seen the last block of a single sequencer. */
export function lostSequencer(
  context: RecoverContext,
  seen: Survey,
  stores: readonly NodeAnswers[],
): Unseen[] {
  const { name } = context.source.spec
  const hadCluster = stores.some(({ raftLog }) => (raftLog ?? 0) > 0)
  if (hadCluster || !seen.lost.includes(name) || having(context, seen, 'single').length > 0) return []
  return [
    {
      what: `no Raft log has a block, so ${name} may have signed alone after its store was copied. A copy that was made while the chain ran may be damaged`,
      cure: `bring back ${name} with its disk`,
    },
  ]
}

/** A node waits 30 s for P2P peers that never answer (node.md: P2P wait), so only `running` members stay in its list. */
export function livePeers(
  { runbook }: RecoverContext,
  listed: readonly string[],
  running: readonly string[] = [],
): string[] {
  const stopped = runbook.nodes.filter(({ name }) => !running.includes(name))
  const isStopped = (peer: string) => stopped.some(({ address }) => peer.includes(`/${address}/`))
  return [...new Set([...listed.filter((peer) => !isStopped(peer)), ...runbook.p2p.fullNodes])]
}
