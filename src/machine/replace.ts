import { setup } from 'xstate'
import {
  abortsTo,
  alarms,
  because,
  orStays,
  runs,
  stays,
  to,
  toIf,
  tries,
  turnsBack,
} from './common-edges.ts'
import { commonActions, commonConditions, endOf, nextTry, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table, unclear } from './skeleton.ts'

/** The steps of a replacement's states. */
export const replaceSteps = [
  'check',
  'layNew',
  'copyStore',
  'stageMembers',
  'weighReplace',
  'arm',
  'stopMembers',
  'startWaiting',
  'goOver',
  'settle',
  'seeNew',
  'joinRest',
  'tidy',
  'takeAway',
] as const
export type ReplaceStep = (typeof replaceSteps)[number]

/** The preparations during the running chain, and the number of returns; the next attempt keeps them. */
const lasting: readonly string[] = ['check', 'layNew', 'copyStore', 'settle'] satisfies ReplaceStep[]

/** Raised whenever an old journal would replay differently. */
export const replaceVersion = 1

const rules = setup({
  types: typesOf<RunContext<ReplaceStep, 'replace'>>(),
  actors: stepsNamed(replaceSteps),
  guards: {
    ...commonConditions,
    /** The cluster has the members of the runbook. */
    hasThem: ({ event }) => {
      const found = endOf(event).value as Partial<Record<'comes' | 'leaves', readonly string[]>> | undefined
      return found?.comes?.length === 0 && found.leaves?.length === 0
    },
    /** The decision is for the new list, so the only way is forward. */
    isOver: ({ event }) => (endOf(event).value as { readonly isOver?: boolean } | undefined)?.isOver === true,
  },
  actions: { ...commonActions, nextTry: nextTry(lasting) },
})

/** While the old members run, an abort removes the preparations. */
const callable = abortsTo('#takeAway')
/** After a failure while the members switch, the decision on the source says whether the way leads back or forward. */
const returnable = {
  ...abortsTo('#halfway'),
  DEAD_MAN: { target: '#halfway', actions: ['noteReason' as const, because('deadMan')] },
  RESUME: { target: '#halfway', actions: ['voidApprovals' as const, because('interrupted')] },
  INTERRUPT: { target: '#halfway', actions: because('declined') },
}
const orReturns = <S extends ReplaceStep>(src: S, target: string) =>
  runs(src, to(target), turnsBack('#halfway'))

const prepares = stateOf('prepare', 'cluster', ['reversible'])
const switches = stateOf('window', 'switching', ['reversible', 'chain-stopped', 'armed'])
const finishes = stateOf('after', 'cluster', ['irreversible', 'insist'])
const undoes = stateOf('abort', 'cluster', ['reversible', 'insist'])

/**
 * The replacement of members, state by state: the new ones are prepared, some wait, and one change on the source
 * decides.
 */
const states = table('replace', {
  check: checks(
    'cluster',
    'comparing the cluster with the runbook; nothing is changed',
    runs('check', [toIf('hasThem', '#unchanged'), to('#prepare.new')], orStays()),
  ),
  prepare: {
    initial: 'new',
    on: callable,
    states: {
      new: prepares('preparing the new members; the chain runs', tries('layNew', '#prepare.store')),
      store: prepares(
        'copying the store of a follower to the new members; the chain runs',
        tries('copyStore', '#prepare.members'),
      ),
      members: prepares(
        'preparing a new Raft directory for each member that stays, in an isolated network',
        tries('stageMembers', '#gate.replace'),
      ),
    },
  },
  gate: onlyGate('replace', 'weighReplace', {
    standing: 'cluster',
    says: 'ready to replace members; the chain runs until you approve',
    title: 'Ready to replace members',
    typing: 'Type the chain id to replace the members, or press Enter to decide later.',
    givesUp: 'the chain stops for some seconds while the members restart with the new member list',
    opens: '#switch',
    irreversible: 'the chain stops for some seconds',
    on: callable,
  }),
  switch: {
    initial: 'arm',
    on: returnable,
    states: {
      arm: switches(
        'arming a dead-man switch on each member that stays; the chain still runs',
        orReturns('arm', '#switch.stop'),
        { tags: ['reversible'] },
      ),
      stop: switches(
        'stopping the members right after a block: the chain is down from here',
        orReturns('stopMembers', '#switch.wait'),
        { hook: 'nodeLeaves' },
      ),
      wait: switches(
        'starting one member fewer than a majority with the new member list; they wait for {source}',
        orReturns('startWaiting', '#switch.over'),
        { standing: 'newWaiting' },
      ),
      over: switches(
        'committing to the new member list on {source}, and starting its node',
        orReturns('goOver', '#cluster.see'),
        { standing: 'goingOver' },
      ),
    },
  },
  halfway: switches(
    'reading the decision file on {source}: unless it says "committed", all members start again as they were',
    runs(
      'settle',
      [
        toIf('isOver', '#cluster.see'),
        toIf('byOperator', '#takeAway'),
        { target: '#prepare.members', actions: ['noteFacts', 'nextTry'] },
      ],
      stays,
    ),
    { tags: ['reversible', 'insist'], on: { ABORT: { actions: because('operator') } } },
  ),
  cluster: {
    initial: 'see',
    on: alarms('#unclear'),
    states: {
      see: finishes(
        'waiting for the first block of the new members',
        tries('seeNew', '#cluster.join', '#unclear'),
        { standing: 'startingNew', hook: 'committed', tags: ['irreversible', 'chain-stopped', 'insist'] },
      ),
      join: finishes(
        'the cluster produces blocks; the new members catch up and join',
        tries('joinRest', '#cluster.tidy', '#unclear'),
        { standing: 'joining', hook: 'producing', tags: ['irreversible', 'insist', 'watched'] },
      ),
      tidy: finishes(
        'removing the files that only the replacement needed',
        tries('tidy', '#done', '#unclear'),
      ),
      unclear: unclear(
        'evha found contradictory evidence: the members keep running, and `evha resume` checks them again',
        '#cluster.see',
      ),
    },
  },
  done: ends('finished', 'cluster', 'irreversible', {
    says: 'the cluster has the members that the runbook names',
    name: 'replaced',
    went: 'well',
    tells: '{chain} now runs with the members that the runbook names.',
  }),
  unchanged: ends('finished', 'cluster', 'reversible', {
    says: 'the cluster already has the members that the runbook names: nothing was changed',
    name: 'unchanged',
    went: 'well',
    tells: '{chain} already has the members that the runbook names. Nothing was changed.',
  }),
  takeAway: undoes(
    'removing the prepared files; the cluster keeps its members',
    tries('takeAway', '#aborted'),
  ),
  aborted: aborted('cluster', {
    says: 'cancelled: the cluster keeps the members that it had',
    tells: '{chain} keeps the members that it had. The replacement was cancelled.',
  }),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and does nothing more until you have investigated',
    callable,
  ),
})

export const replaceMachine = rules.createMachine(states)
