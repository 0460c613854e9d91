// A node without Raft writes a panic with its stack into its log when it is asked for its role (node.md: Health and role).
// Its RPC has no other way to tell, so its host is asked first.

import { reads, script } from '../base/command.ts'
import type { NodeRpc, RpcOptions } from '../evnode/rpc/rpc.ts'
import { raftLogName } from '../evnode/store/raft-heights.ts'
import type { Host } from '../step-kit/step.ts'

/** A node that has named its role is asked directly for so long, so that a wait for members starts no process. */
const trustedMs = 10_000
const namedAtMs = new WeakMap<Host['remote'], number>()

/** One sign of Raft is enough: the runbook may have the wrong port, and a later build another name for the log. */
const findRaft = (port: number, timeoutMs: number) =>
  reads(
    'see whether Raft runs',
    script(
      `[ -r /proc/net/tcp ]
! grep -s -q -E "^ *[0-9]+: [0-9A-F]+:$1 [0-9A-F:]+ 0A " /proc/net/tcp /proc/net/tcp6 || exit 0
[ -n "$(find /proc/[0-9]*/fd -lname "*/$2*" -print -quit 2> /dev/null)" ] || echo none`,
      port.toString(16).toUpperCase().padStart(4, '0'),
      raftLogName,
    ),
    { timeoutMs, often: true },
  )

/** The node's answer about its role, or `noRaft` without that question if no Raft runs on its host. */
export async function roleOn(
  { spec, remote }: Host,
  rpc: NodeRpc,
  { timeoutMs, signal }: RpcOptions,
  now: () => number,
): ReturnType<NodeRpc['raftNode']> {
  if (now() - (namedAtMs.get(remote) ?? Number.NEGATIVE_INFINITY) > trustedMs) {
    // A member starts Raft before it opens its RPC, so the order of these two matters.
    const alive = await rpc.namespace()
    if (alive.kind === 'closed' || alive.kind === 'timeout') return alive
    // A watcher without sudo runs no script, and then the node has to be asked.
    const found =
      alive.kind === 'ok'
        ? await remote.run(findRaft(spec.raftPort, timeoutMs), signal).catch(() => null)
        : null
    if (found?.kind === 'finished' && found.stdout.trim() === 'none') return { kind: 'noRaft' }
  }
  const role = await rpc.raftNode()
  if (role.kind === 'ok') namedAtMs.set(remote, now())
  return role
}
