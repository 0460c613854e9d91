// The settings of evnode.yaml in which the members of a running cluster may differ while they are restarted one by one.

import { keysWhere } from './settings.ts'

/** Each node has its own timeouts and log sizes (pkg/raft/node.go), and its own store, logs and metrics. */
export const mayDiffer: readonly string[] = keysWhere(({ members }) => members === 'mayDiffer')

/** The pace of the chain, which all members change at once. */
export const changedTogether: readonly string[] = keysWhere(({ members }) => members === 'together')

const reasons: readonly (readonly [pattern: RegExp, why: string])[] = [
  [/^raft\.(enable|node_id|raft_addr|raft_dir|peers|bootstrap)$/, 'it decides who is a member'],
  [/^raft\./, 'evha does not know that members may differ in it'],
  [/^node\.(block_time|lazy_)/, 'the block timing would change at each failover'],
  [/^node\./, 'members that differ in it would not run as one sequencer'],
  [/^da\./, 'members that differ in it would publish to different places'],
  [/^signer\./, 'every member signs with the same key'],
  [/^(p2p|rpc)\.|_addr$|_address$/, 'it is an address, and each host has its own'],
  [/^(db_path|root_dir|home)$/, 'the node would look for its store in another place'],
]

/** Why members may not differ in a setting, as a clause; null when they may. */
export function whyNotDiffer(key: string): string | null {
  if (mayDiffer.includes(key)) return null
  return (
    reasons.find(([pattern]) => pattern.test(key))?.[1] ?? 'evha does not know that members may differ in it'
  )
}
