import { stateOf } from '../skeleton.ts'
import { abortable, orReturns, returnable } from './edges.ts'
import { rules } from './rules.ts'

const fences = stateOf('window', 'fencing', ['reversible', 'budgeted', 'armed', 'watched'])
const stopped = stateOf('window', 'stopped', ['reversible', 'chain-stopped', 'budgeted', 'armed', 'watched'])

/** The window: from the open decision file to one node less than a quorum. Every failure here leads back. */
export const window = rules.createStateConfig({
  initial: 'arm',
  on: returnable,
  states: {
    arm: fences(
      'opening the decision file on {source} and arming the dead-man switches; the chain still runs',
      orReturns('arm', '#window.fence'),
      { hook: 'windowOpened', spends: [], tags: ['reversible', 'budgeted'] },
    ),
    fence: fences(
      'fencing {source}: its unit cannot start again as a single sequencer',
      orReturns('fence', '#window.stop'),
      { spends: [] },
    ),
    stop: stopped('stopping {source}: the chain is down from here', orReturns('stopSource', '#window.sync'), {
      spends: ['block', 'stop', 'height'],
    }),
    sync: stopped(
      'copying the data that changed since the last copy',
      orReturns('finalSync', '#window.prove'),
      {
        hook: 'chainStopped',
        spends: ['sync'],
      },
    ),
    prove: stopped(
      'proving that every node to be started has the same data',
      orReturns('proveEqual', '#window.warm'),
      { spends: ['proof'] },
    ),
    warm: stopped(
      'starting one node fewer than a majority; these nodes wait and make no block',
      orReturns('warmPeers', '#gate.commit'),
      { standing: 'warm', spends: ['warm'] },
    ),
    returned: {
      meta: {
        phase: 'end',
        standing: 'backAlone',
        says: '{source} is the single sequencer again; the next attempt begins with copying the data',
        outcome: {
          name: 'returned',
          went: 'back',
          tells: '{chain} was not migrated yet: the attempt went back to the single sequencer.',
        },
        hook: 'returned',
      },
      tags: ['reversible'],
      on: {
        INTERRUPT: {},
        BUDGET_SPENT: {},
        DEAD_MAN: {},
        SIGNED_TWICE: {},
        RESUME: { actions: 'voidApprovals' },
        // The source produces again; another abort finds that, and then removes the preparations.
        ABORT: abortable.ABORT,
        NEXT_ATTEMPT: { target: '#seedData', actions: 'nextAttempt' },
      },
    },
  },
})
