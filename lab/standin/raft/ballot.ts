import type { Voter } from './membership.ts'
import type { VoteRequest } from './messages.ts'

/**
 * The state that decides a vote. It contains nothing of the chain's store, which is the danger of a fresh cluster
 * (node.md: First leader).
 */
export interface VoterState {
  readonly term: number
  /** This node's vote in that term, '' for none. */
  readonly votedFor: string
  readonly lastIndex: number
  readonly lastTerm: number
  /** '' while none is known. */
  readonly leader: string
  /** Empty before the bootstrap. */
  readonly voters: readonly Voter[]
}

/** `hasLeader` is a refusal that the node logs. */
export type Vote = 'granted' | 'refused' | 'hasLeader'

/** The answer to a candidate, in the request's term if that is newer; changes nothing. */
export function judgeCandidate(request: VoteRequest, own: VoterState): Vote {
  const { pre, term, lastIndex, lastTerm, transfer } = request
  const candidate = request.from.id
  if (own.voters.length > 0 && !own.voters.some(({ id }) => id === candidate)) return 'refused'
  if (own.leader !== '' && own.leader !== candidate && !transfer) return 'hasLeader'
  if (term < own.term) return 'refused'
  const votedFor = term > own.term ? '' : own.votedFor
  if (!pre && votedFor !== '') return votedFor === candidate ? 'granted' : 'refused'
  const isBehind = lastTerm < own.lastTerm || (lastTerm === own.lastTerm && lastIndex < own.lastIndex)
  return isBehind ? 'refused' : 'granted'
}
