import { leaseDir } from '../../journal/lease/commands.ts'
import { type Guard, guarded } from '../../remote/guarded.ts'
import type { Remote } from '../../remote/remote.ts'
import type { Host } from '../../step/step.ts'

/** A host whose changing commands go through the guard, with a connection that bypasses it. */
export interface GuardedHost extends Host {
  /** For taking the lease, which cannot wait for its own guard. */
  readonly pastGuard: Remote
}

export const behindGuard = ({ spec, remote }: Host, guard: Guard): GuardedHost => ({
  spec,
  remote: guarded(remote, leaseDir(spec.paths), guard),
  pastGuard: remote,
})
