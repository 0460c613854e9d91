import { runs, stays, tries } from '../common-edges.ts'
import { stateOf } from '../skeleton.ts'
import { rules } from './rules.ts'

/** Until the commit is taken back, the hosts may start the cluster again by themselves when evha is silent. */
const mayBeOvertaken = { DEAD_MAN: { target: '#rollback.again', actions: 'noteReason' as const } }

const rollsBack = stateOf('rollback', 'rollingBack', ['irreversible', 'chain-stopped', 'insist', 'armed'])
/** The step may need something that is gone for good; the operator then decides. */
const needsAll = stateOf(
  'rollback',
  'rollingBack',
  ['irreversible', 'chain-stopped', 'insist', 'needs-all', 'armed'],
  { ...mayBeOvertaken, UNSEEN: '#gate.unseen' },
)

/** The way back after the point of no return. First it makes sure that no quorum can form. */
export const rollback = rules.createStateConfig({
  initial: 'stop',
  states: {
    stop: needsAll('stopping every node of the cluster', tries('stopAll', '#rollback.forbid')),
    forbid: needsAll(
      'disabling Raft on enough members that no majority can form',
      tries('forbidRaft', '#rollback.rank'),
    ),
    rank: needsAll(
      'finding the highest height that may have been signed, and a store that has it',
      tries('rankStores', '#rollback.restore'),
    ),
    restore: needsAll(
      'copying the store with the most blocks to {source}, beside its own',
      tries('restoreBest', '#rollback.raftDirs'),
    ),
    raftDirs: rollsBack(
      'reverting the commit, and moving the Raft directories aside',
      tries('moveRaftDirs', '#rollback.start'),
      { on: mayBeOvertaken },
    ),
    start: rollsBack('starting {source} as the single sequencer', tries('startSingle', '#rollback.block')),
    block: rollsBack('waiting for a new block of {source}', tries('seeSingleBlock', '#rolledBack'), {
      standing: 'backAlone',
      tags: ['irreversible', 'insist', 'armed'],
    }),
    again: rollsBack(
      'starting the cluster again as it was',
      runs('startAgain', { target: '#commit.rest', actions: ['noteFacts', 'noteForward'] }, stays),
      // When too few members can start, the single sequencer is still an option.
      { standing: 'startingAgain', on: { ROLLBACK: '#gate.rollback' } },
    ),
  },
})
