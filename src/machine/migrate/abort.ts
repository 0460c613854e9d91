import { orStays, runs, to, toIf, tries } from '../common-edges.ts'
import { stateOf } from '../skeleton.ts'
import { rules } from './rules.ts'

const undoes = stateOf('abort', 'goingBack', ['reversible', 'insist'])

/** The way back before the point of no return, in the only safe order. */
export const abort = rules.createStateConfig({
  initial: 'copies',
  states: {
    copies: undoes('stopping copies that still run', tries('killCopies', '#abort.permits')),
    permits: undoes('removing the Raft permit of every node', tries('revokePermits', '#abort.raft')),
    raft: undoes(
      'stopping every Raft process, and checking that it is gone',
      tries('stopRaft', '#abort.disarm'),
    ),
    disarm: undoes('unlocking the store of {source}', tries('disarm', '#abort.decide')),
    decide: undoes(
      'writing "returned" into the decision file on {source}',
      runs('returnDecision', [toIf('isCommitted', '#commit.start'), to('#abort.configs')], orStays()),
    ),
    configs: undoes(
      'restoring the files with which {source} passed its trial start',
      tries('checkConfigs', '#abort.unfence'),
    ),
    unfence: undoes('restoring the permit of {source}', tries('unfence', '#abort.start')),
    start: undoes(
      'making sure that {source} runs as the single sequencer',
      tries('startSource', '#abort.block'),
    ),
    block: undoes(
      'stopping the dead-man switch of {source} and waiting for a new block',
      runs('seeBlock', [toIf('byOperator', '#abort.tidy'), to('#window.returned')], orStays()),
      { standing: 'backAlone' },
    ),
    tidy: undoes('removing the copies of the key and all prepared files', tries('tidy', '#aborted'), {
      standing: 'backAlone',
      tags: ['reversible', 'insist', 'leaves-hosts'],
    }),
  },
})
