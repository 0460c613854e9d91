import { reads, script } from '../../base/command.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** The files that a member needs for the switch, prepared beside its live ones. */
export const nextDir = ({ paths }: Pick<NodeSpec, 'paths'>) => `${paths.evha}/next`

const placeAt = (spec: NodeSpec, evha: string): NodeSpec => ({
  ...spec,
  paths: { ...spec.paths, evha },
  raftDir: `${evha}/raft`,
})

/** The same node with another Raft directory that names the new members. */
export const nextPlace = (spec: NodeSpec): NodeSpec => placeAt(spec, nextDir(spec))
/** The same with one that names the old members and has no entries, only for waiting. */
export const sparePlace = (spec: NodeSpec): NodeSpec => placeAt(spec, `${nextDir(spec)}/spare`)

/** The places of a member's files before, during and after the switch. */
export const switchFiles = (spec: NodeSpec) => ({
  raft: spec.raftDir,
  /** Its old Raft directory after the stop, beside the live one, so that a rename is enough. */
  before: `${spec.raftDir}.evha-before`,
  config: configPath(spec),
  /** Its evnode.yaml with the new list. */
  list: `${nextDir(spec)}/evnode.yaml`,
  oldConfig: `${nextDir(spec)}/before.yaml`,
  next: nextPlace(spec).raftDir,
})

/**
 * The state of a member: `was` unchanged; `aside`, so that nothing can start it; `waits` with a temporary Raft
 * directory; or `over`, with the new list.
 */
export type Side = 'was' | 'aside' | 'waits' | 'over'

export const readSide = (spec: NodeSpec) => {
  const { raft, before, next } = switchFiles(spec)
  return reads(
    'see which Raft directory it has',
    script(
      `if [ ! -e "$2" ]; then echo was
elif [ ! -d "$1" ]; then echo aside
elif [ -d "$3" ]; then echo waits
else echo over
fi`,
      raft,
      before,
      next,
    ),
  )
}
