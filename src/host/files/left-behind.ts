import type { NodeSpec } from '../../runbook/node-spec.ts'
import { permitDropInPath } from '../systemd/unit-files.ts'

/** Where a rollback moves the Raft directory of a peer; on a peer nothing else lies there. */
const oldDir = (spec: NodeSpec) => `${spec.paths.evha}/old`

/** The first arguments of `left_behind` in left-behind.sh. */
export const leftBehindWords = (spec: NodeSpec): readonly [dropIn: string, old: string] => [
  permitDropInPath(spec),
  oldDir(spec),
]
