import { type Command, changes, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type Durability, permitDirs } from '../fence/permits.ts'
import { stampFile } from '../files/stamp.ts'

/** Exit code of `startMember` when the Raft directory has another stamp; nothing was done then. */
export const otherStamp = 65

export interface MemberStart {
  /** The Raft permit to give first; absent when it has one. */
  readonly permit?: Durability
  /** The stamp its Raft directory must have. */
  readonly stamp?: string
  /** A unit that must be down: a full node that drives the same execution client. */
  readonly beside?: string
}

/**
 * Gives the Raft permit, if any, and starts the unit in one round trip. Then it prints the host's time, epoch ms:
 * systemd answers as soon as the program runs.
 */
export function startMember(spec: NodeSpec, { permit, stamp, beside = '' }: MemberStart): Command {
  return changes(
    permit === undefined ? `start ${spec.unit}` : `give the ${permit} Raft permit and start ${spec.unit}`,
    sh('start-member.sh', {
      unit: spec.unit,
      permits: permit === undefined ? '' : permitDirs(spec)[permit],
      lasting: permit ?? '',
      file: stampFile(spec),
      stamp: stamp ?? '',
      beside,
    }),
  )
}
