import { approves, because, collectsEvidence, turnsBack } from '../common-edges.ts'
import type { Outcome } from '../context.ts'
import { gate } from '../skeleton.ts'
import { abortable, returnable, rollable } from './edges.ts'
import { rules } from './rules.ts'

/** The outcome from the gate `finish` on. */
export const migrated: Outcome = {
  name: 'migrated',
  went: 'well',
  tells: '{chain} was migrated from a single sequencer to a cluster.',
}

/** The five gates of the migration. */
export const gates = rules.createStateConfig({
  initial: 'cutover',
  states: {
    cutover: gate('cutover', 'weighCutover', {
      standing: 'alone',
      says: 'ready to cut over; the chain runs on {source} until you approve',
      hook: 'prepared',
      asks: {
        of: 'prepare',
        title: 'Ready to cut over',
        typing: 'Type the chain id to stop the sequencer and continue, or press Enter to decide later.',
        givesUp: 'the chain stops; before the commit, any failure brings the old sequencer back by itself',
        leadsTo: 'commit',
        lastHook: 'beforeCutover',
      },
      tags: ['reversible', 'waiting', 'preflight'],
      on: {
        ...abortable,
        APPROVE: approves(
          'cutover',
          '#window',
          'the chain stops until the cluster produces or {source} is back',
        ),
      },
    }),
    commit: {
      ...gate('commit', 'weighCommit', {
        standing: 'warm',
        says: 'the waiting nodes are ready; starting one more is the point of no return',
        spends: ['decision'],
        asks: {
          of: 'window',
          title: 'Point of no return',
          typing:
            'Type the chain id to start the cluster, or `back` to return to the old sequencer. If you do not answer in time, evha goes back.',
          givesUp: 'the cluster may produce a block; after that you can return only by a rollback',
          no: { typed: 'back', leads: 'back' },
        },
        tags: ['reversible', 'waiting', 'chain-stopped', 'budgeted', 'armed', 'watched'],
        on: {
          ...returnable,
          APPROVE: approves(
            'commit',
            '#commit',
            'the cluster may produce a block; {source} alone may never produce again',
          ),
          DECLINE: {
            target: '#abort',
            guard: { type: 'isGate', params: { gate: 'commit' } },
            actions: because('declined'),
          },
        },
      }),
      invoke: { ...collectsEvidence('weighCommit', 'commit'), onError: turnsBack('#abort') },
    },
    finish: gate('finish', 'weighFinish', {
      standing: 'cluster',
      says: 'the cluster runs; once you finish the migration, `evha rollback` no longer works',
      outcome: migrated,
      hook: 'migrated',
      asks: {
        of: 'after',
        title: 'Ready to finish',
        typing:
          'Type the chain id to finish the migration, or press Enter to decide later; the cluster keeps running.',
        givesUp: 'the old unit is archived; `evha rollback` no longer works',
      },
      tags: ['irreversible', 'waiting', 'watched'],
      on: {
        ...rollable,
        APPROVE: approves(
          'finish',
          '#finish',
          'the old unit and the copies that a rollback would use are put away',
        ),
      },
    }),
    rollback: gate('rollback', 'weighRollback', {
      standing: 'asked',
      says: 'ready to roll back: this stops the cluster, and returns to a single sequencer',
      asks: {
        of: 'rollback',
        title: 'Ready to roll back',
        typing:
          'Type the chain id to roll back, `no` to stay with the cluster, or press Enter to decide later.',
        givesUp:
          'the cluster stops permanently; one node becomes the single sequencer, on the store with the most blocks',
        no: { typed: 'no', leads: 'forward' },
      },
      tags: ['irreversible', 'waiting'],
      on: {
        APPROVE: {
          ...approves('rollback', '#rollback', 'the cluster stops, and its members can no longer run Raft'),
          actions: ['noteApproval', 'noteRollback'],
        },
        // Continues forward from where the cluster was left; after the start of a rollback only the rollback is left.
        DECLINE: [
          { target: '#verifyElection', guard: 'declinedBesideAll' },
          { target: '#commit.rest', guard: 'declinedBesideQuorum' },
          { target: '#commit.start', guard: 'declinedBesideWarm' },
        ],
      },
    }),
    unseen: gate('unseen', 'weighUnseen', {
      standing: 'halfSeen',
      says: 'the rollback cannot rule out a higher block: wait, start the cluster again, or continue anyway',
      hook: 'needsHuman',
      asks: {
        of: 'rollback',
        title: 'The rollback cannot rule out a higher block',
        typing:
          'Press Enter to wait, type `forward` to start the cluster again, or type the chain id to continue without the missing evidence.',
        givesUp:
          'one node becomes the single sequencer; if a later block exists, that height is signed twice: a fork',
        no: { typed: 'forward', leads: 'forward' },
      },
      tags: ['irreversible', 'waiting', 'chain-stopped'],
      on: {
        // The missing parts may be back, so everything is read once more before the operator is asked.
        RESUME: { target: '#rollback.stop', actions: 'voidApprovals' },
        APPROVE: {
          ...approves(
            'unseen',
            '#rollback.restore',
            'if the missing evidence has a later block, that height is signed twice',
          ),
          actions: ['noteApproval', 'takeRanking'],
        },
        DECLINE: { target: '#rollback.again', guard: 'choosesForward' },
      },
    }),
  },
})
