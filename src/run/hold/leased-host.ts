import { leaseDir } from '../../journal/lease/commands.ts'
import type { Remote } from '../../remote/remote.ts'
import { type LeaseCheck, underLease } from '../../remote/under-lease.ts'
import type { Host } from '../../step-kit/step.ts'

/** A host whose changing commands go through the lease check, with a connection that bypasses it. */
export interface LeasedHost extends Host {
  /** For taking the lease, which cannot wait for its own check. */
  readonly unchecked: Remote
}

export const leasedHost = ({ spec, remote }: Host, leaseCheck: LeaseCheck): LeasedHost => ({
  spec,
  remote: underLease(remote, leaseDir(spec.paths), leaseCheck),
  unchecked: remote,
})
