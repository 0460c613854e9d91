import { duration } from '../../base/time-words.ts'

/** The execution client of a member that is out, compared with a good member's. */
export interface ClientInspection {
  /** Why it does not answer, in words; '' when it does. */
  readonly silent: string
  /** Its newest block; null while it does not answer. */
  readonly height: number | null
  /** The first block that differs from a good member's client; null if absent. */
  readonly differsAt: number | null
  /** The members have pruned the next block that it needs. */
  readonly cannotReplay?: boolean
  /** It does not answer, and its directory has no database. */
  readonly isEmptied?: boolean
  /** It answers, and these files of its database are lost. */
  readonly damaged?: string
  /** An earlier repair has seen it crash on the copy that it still has. */
  readonly hasFailedCopy?: true
  /** Its host is a new machine, and gets a client with its node. */
  readonly isMissing?: true
}

/**
 * What a client needs before its node may start. `start`: a start. `lead`: a node without a key that leads it to the
 * head. `fromStart`: the same from an empty database. `copy`: the same from a copy of another client's data.
 */
export type ClientNeed = 'start' | 'lead' | 'fromStart' | 'copy'

export interface ClientDiagnosis {
  /** A clause: `its execution client has no block`. */
  readonly says: string
  readonly need: Exclude<ClientNeed, 'copy'>
}

/**
 * A replaying member may be elected, and the chain waits until it has finished. A longer replay therefore comes before
 * the start.
 */
const replayMaxMs = 60_000
/** How many of its newest blocks a client gives up when its node asks for it (node.md: ev-reth). */
const takenBackMax = 2

/** What is wrong with a client whose node starts at block `nodeHeight`; null when its node can fix the rest, and has not tried that in vain. */
export function diagnoseClient(
  inspection: ClientInspection,
  nodeHeight: number,
  msPerBlock: number,
  hasRefused: boolean,
): ClientDiagnosis | null {
  const { silent, height, differsAt } = inspection
  if (inspection.hasFailedCopy)
    return { says: 'its execution client crashes on the data that was copied to it', need: 'fromStart' }
  if (inspection.damaged)
    return { says: `its execution client has lost ${inspection.damaged}`, need: 'fromStart' }
  if (inspection.isEmptied) return { says: 'its execution client has lost its data', need: 'fromStart' }
  if (silent !== '' || height === null) return { says: `its execution client ${silent}`, need: 'start' }
  if (inspection.isMissing) return { says: 'it has no execution client, and evha installs one', need: 'lead' }
  if (differsAt !== null && (hasRefused || height - differsAt >= takenBackMax))
    return {
      says: `block ${differsAt} of its execution client differs from that of the other nodes`,
      need: 'fromStart',
    }
  const lacks = nodeHeight - height
  if (lacks * msPerBlock <= replayMaxMs && !inspection.cannotReplay) return null
  return {
    says:
      height === 0
        ? 'its execution client has lost its data'
        : `its execution client ends at block ${height}, ${lacks} behind its node`,
    need: 'lead',
  }
}

/** The missing blocks of a client, with the time to replay them. */
export const replayText = (blocks: number, msPerBlock: number) =>
  `${blocks} blocks, about ${duration(blocks * msPerBlock)}`
