import { reads, script } from '../base/command.ts'
import { rethrowIfStopped } from '../base/errors.ts'
import { heightOf } from '../chain/head.ts'
import type { LogEvent } from '../evnode/log/logs.ts'
import { membersInSnapshots } from '../evnode/store/raft-members.ts'
import { highestInRaftLogOf } from '../host/raft-heights.ts'
import { runOk, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { highestHead, isIn, type MemberStatus } from './members.ts'

/** Four blocks with their barriers (node.md: Raft log). */
const entriesRead = 12
/** The leader's Raft brings a block to a member that it reaches within this time. */
const arrivesMs = 3_000

/**
 * Gives the reason `cutOff` to each member whose Raft log does not get the newest block. Such a member follows by P2P
 * and answers as a healthy one, but its vote reaches no leader.
 */
export async function markCutOff(
  context: CommonContext,
  seen: readonly MemberStatus[],
): Promise<MemberStatus[]> {
  const members = seen.filter(isIn)
  const unread = new Map<Host, string>()
  const lastLogged = (host: Host) =>
    highestInRaftLogOf(context, host, entriesRead).catch((thrown: unknown) => {
      rethrowIfStopped(thrown, context.signal)
      unread.set(host, thrown.message)
      return null
    })
  const logged = await Promise.all(members.map(({ host }) => lastLogged(host)))
  const asRead = (one: MemberStatus): MemberStatus => {
    const unreadRaftLog = unread.get(one.host)
    return unreadRaftLog === undefined ? one : { ...one, unreadRaftLog }
  }
  const head = highestHead(members)
  // New Raft directories of a lazy chain hold no block. A log that is written during the read has no known height,
  // but the leader reaches it.
  const wanted = Math.min(head, Math.max(0, ...logged.map((height) => height ?? head)))
  const has = (height: number | null) => height === null || height >= wanted
  return Promise.all(
    seen.map(async (one): Promise<MemberStatus> => {
      if (has(logged[members.indexOf(one)] ?? null)) return asRead(one)
      const arrived = await until(context, { timeoutMs: arrivesMs, everyMs: 250 }, async () =>
        has(await lastLogged(one.host)) ? true : null,
      )
      return arrived === null ? { ...one, isLeader: false, reason: 'cutOff' } : asRead(one)
    }),
  )
}

/** Long enough for an election, and for the new leader's P2P wait (node.md: P2P wait). */
const electedMs = 90_000

/** After a member's stop: whether the others commit a block alone. `everyMs`: the longest time between two blocks. */
export async function commitAlone(
  context: CommonContext,
  others: readonly Host[],
  everyMs: number,
): Promise<boolean> {
  const waits = { timeoutMs: electedMs + 2 * everyMs, everyMs: 250, dryRun: true }
  // A block that the member has helped to commit is in another member's log, and perhaps in no store yet.
  const lastOf = (host: Host) =>
    until(context, { ...waits, dryRun: 0 }, async () => {
      const logged = await highestInRaftLogOf(context, host, entriesRead)
      const head = await heightOf(context, host)
      // A log that is written meanwhile has a leader, which proposes one block at a time.
      return logged !== null ? Math.max(logged, head ?? 0) : head === null ? null : head + 1
    })
  const before = (await Promise.all(others.map(lastOf))).filter((height) => height !== null)
  if (before.length < others.length) return false
  const hasCome = await until(context, waits, async () => {
    const heads = await Promise.all(others.map((host) => heightOf(context, host)))
    return heads.some((head) => (head ?? 0) > Math.max(...before)) || null
  })
  return hasCome !== null
}

/**
 * The members that a node's Raft directory names, as `id@address`, sorted; empty when unknown. The node logs them at its
 * start. `events` of a node that has run for long lack that line, but then it has made a snapshot.
 */
export async function membersInRaftState(
  context: CommonContext,
  host: Host,
  events: readonly LogEvent[],
): Promise<readonly string[]> {
  const last = events.findLast(({ kind }) => kind === 'configuration')
  if (last?.kind === 'configuration' && last.index > 0)
    return last.voters.map(({ nodeId, address }) => `${nodeId}@${address}`).sort()
  const read = reads(
    'read the members in its Raft snapshots',
    script(
      'for meta in "$1"/snapshots/*/meta.json; do if [ -f "$meta" ]; then cat "$meta" || :; echo; fi; done',
      host.spec.raftDir,
    ),
  )
  return membersInSnapshots(await runOk(context, host, read))
}
