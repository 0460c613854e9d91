import { textOf } from '../failure.ts'
import type { Logger } from '../logger.ts'
import { quorumOf, shown, type Voter } from './membership.ts'
import type { Ask, VoteRequest } from './messages.ts'

/** The data and callbacks that a candidate needs from its node. */
export interface CampaignContext {
  readonly self: Voter
  readonly voters: readonly Voter[]
  readonly lastIndex: number
  readonly lastTerm: number
  /** The leader handed over: there is no pre-vote, and voters ignore that they have a leader. */
  readonly transfer: boolean
  readonly timeoutMs: number
  readonly logger: Logger
  readonly ask: Ask
  /** False once the campaign for this term is pointless. */
  readonly stillOn: (term: number) => boolean
  /** Writes this node's own vote to the disk. */
  readonly voteForSelf: (term: number) => void
  readonly sawTerm: (term: number) => void
}

interface Count {
  readonly tally: number
  readonly refused: number
}

/** One attempt to become leader: it first asks who would vote, and only then starts a new term. */
export class Campaign {
  readonly #context: CampaignContext

  constructor(context: CampaignContext) {
    this.#context = context
  }

  /** The won term; undefined without a victory. */
  async run(term: number): Promise<number | undefined> {
    const { self, voters, transfer, logger, stillOn, voteForSelf } = this.#context
    const needed = quorumOf(voters)
    logger.raft('INFO', `entering candidate state: node="Node at ${self.address} [Candidate]" term=${term}`)
    if (!transfer) {
      const { tally, refused } = await this.#gather(term, true)
      const counted = `term=${term} tally=${tally} refused=${refused} votesNeeded=${needed}`
      if (!stillOn(term - 1)) return undefined
      if (tally < needed) {
        // With an even number of voters, a campaign can fail without a majority of refusals.
        if (refused >= needed)
          logger.raft('INFO', `pre-vote campaign failed, waiting for election timeout: ${counted}`)
        return undefined
      }
      logger.raft('INFO', `pre-vote successful, starting election: ${counted}`)
    }
    voteForSelf(term)
    const { tally } = await this.#gather(term, false)
    if (tally < needed || !stillOn(term)) return undefined
    logger.raft('INFO', `election won: term=${term} tally=${tally}`)
    return term
  }

  /** Asks all others at once; resolves as soon as the result is certain. */
  #gather(term: number, pre: boolean): Promise<Count> {
    const { self, voters } = this.#context
    const needed = quorumOf(voters)
    const others = voters.filter(({ id }) => id !== self.id)
    let tally = 1
    let refused = 0
    return new Promise((resolve) => {
      const count = (granted: boolean) => {
        if (granted) tally += 1
        else refused += 1
        if (tally >= needed || refused > voters.length - needed) resolve({ tally, refused })
      }
      if (tally >= needed) resolve({ tally, refused })
      for (const voter of others) this.#askOne(voter, term, pre).then(count, () => count(false))
    })
  }

  async #askOne(voter: Voter, term: number, pre: boolean): Promise<boolean> {
    const { self, lastIndex, lastTerm, transfer, timeoutMs, logger, ask, sawTerm } = this.#context
    const request: VoteRequest = {
      type: 'vote',
      pre,
      term,
      from: self,
      lastIndex,
      lastTerm,
      transfer,
    }
    try {
      const reply = await ask(voter.address, request, timeoutMs)
      sawTerm(reply.term)
      return reply.ok
    } catch (thrown) {
      const error = textOf(thrown)
      logger.raft(
        'ERROR',
        `failed to make requestVote RPC: target="${shown(voter)}" error="${error}" term=${term}`,
      )
      return false
    }
  }
}
