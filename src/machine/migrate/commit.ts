import { because, orStays, runs, to, toIf, tries } from '../common-edges.ts'
import { stateOf } from '../skeleton.ts'
import { rollable } from './edges.ts'
import { rules } from './rules.ts'

const decides = stateOf('commit', 'deciding', ['reversible', 'chain-stopped', 'armed', 'watched'])
const starts = stateOf('commit', 'starting', ['irreversible', 'chain-stopped', 'insist', 'watched'], rollable)
const committed = toIf('isCommitted', '#commit.start')

/** The decision, and the start of the cluster. */
export const commit = rules.createStateConfig({
  initial: 'decide',
  states: {
    decide: decides(
      'checking everything once more, then writing "committed" on {source}',
      runs('decide', [committed, to('#commit.settle')], { target: '#commit.settle', actions: 'noteFailure' }),
      {
        spends: ['decision'],
        // If nothing was decided before the crash, the run goes back and tries again, because it was only interrupted.
        on: { RESUME: { target: '#commit.settle', actions: ['voidApprovals', because('interrupted')] } },
      },
    ),
    settle: decides(
      'reading the decision file on {source}, which says how to continue',
      runs(
        'readDecision',
        [
          committed,
          // The cause comes first, because `noteFacts` clears the failure that led here. The dead-man may still be at
          // work: the way back ends it, stops the warm nodes and waits for a block.
          { guard: 'isReturned', target: '#abort', actions: [because('deadMan'), 'noteFacts'] },
          { target: '#abort', actions: [because('failure'), 'noteFacts'] },
        ],
        orStays(),
      ),
      { tags: ['reversible', 'chain-stopped', 'insist', 'watched'] },
    ),
    start: starts('starting the node that completes the majority', tries('startQuorum', '#commit.rest'), {
      hook: 'committed',
      spends: ['replay', 'produce'],
    }),
    rest: starts(
      'the cluster produces blocks; starting the other nodes and {source} as members',
      tries('startRest', '#verifyElection'),
      { standing: 'joining', hook: 'producing', tags: ['irreversible', 'insist', 'watched'] },
    ),
  },
})
