import { setup } from 'xstate'
import { abortsTo, alarms, asksAgain, orStays, runs, stays, to, toIf, tries } from './common-edges.ts'
import { commonActions, commonConditions, endOf, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table } from './skeleton.ts'

/** The steps of a repair's states. */
export const repairSteps = [
  'check',
  'weighRepair',
  'holdMember',
  'copyStore',
  'healClient',
  'layRaft',
  'startMember',
  'seeBack',
  'letGo',
] as const
export type RepairStep = (typeof repairSteps)[number]

/** The possible cures; each one includes those before it. */
export const cures = ['start', 'raft', 'store', 'client'] as const

/** Raised whenever an old journal would replay differently. */
export const repairVersion = 1

type Context = RunContext<RepairStep, 'repair'>

type Cure = (typeof cures)[number]
const cureIn = ({ facts }: Context) =>
  (facts.weighRepair as { readonly cure?: Cure } | undefined)?.cure ?? 'start'

const rules = setup({
  types: typesOf<Context>(),
  actors: stepsNamed(repairSteps),
  guards: {
    ...commonConditions,
    /** Under the hold, more is damaged than was approved. */
    lacksMore: ({ context, event }) => {
      const { lacks = 'start' } = endOf(event).value as { readonly lacks?: Cure }
      return cures.indexOf(lacks) > cures.indexOf(cureIn(context))
    },
    needsStore: ({ context }) => cureIn(context) === 'store' || cureIn(context) === 'client',
    needsClient: ({ context }) => cureIn(context) === 'client',
    needsRaft: ({ context }) => cureIn(context) === 'raft',
    isBack: ({ event }) => (endOf(event).value as { readonly isBack?: boolean } | undefined)?.isBack === true,
  },
  actions: commonActions,
})

/** A repair never touches the good members, so it can be aborted anywhere. */
const callable = abortsTo('#letGo')
const repairs = stateOf('after', 'oneOut', ['reversible', 'insist'])
const rejoins = stateOf('after', 'oneAway', ['reversible', 'watched', 'insist'], alarms())
const cleans = stateOf('after', 'cluster', ['reversible', 'insist'])

/** The repair of one member, state by state: it is held, gets what it lacks, and is started beside the others. */
const states = table('repair', {
  check: checks(
    'oneOut',
    'finding out why the node is out of the cluster; nothing is changed',
    tries('check', '#gate.repair'),
  ),
  gate: onlyGate('repair', 'weighRepair', {
    standing: 'oneOut',
    says: 'the cause is found: ready to repair the node',
    title: 'Ready to repair',
    typing: 'Type the chain id to repair the node, or press Enter to decide later.',
    givesUp:
      'evha repairs and starts the node; it keeps the files that it replaces there, and deletes nothing',
    opens: '#member.hold',
    irreversible: 'the node is stopped, and its bad files are set aside',
    on: callable,
  }),
  member: {
    initial: 'hold',
    on: callable,
    states: {
      hold: repairs(
        'blocking starts of the node while its files are replaced',
        runs(
          'holdMember',
          [
            toIf('lacksMore', '#gate.repair'),
            toIf('needsStore', '#member.store'),
            toIf('needsRaft', '#member.raft'),
            to('#member.start'),
          ],
          stays,
        ),
        { on: asksAgain('repair') },
      ),
      store: repairs(
        'setting the store aside, and copying that of a healthy node, which keeps running',
        runs('copyStore', [toIf('needsClient', '#member.client'), to('#member.raft')], orStays()),
      ),
      client: repairs(
        'syncing the execution client to the head, then the store',
        tries('healClient', '#member.raft'),
      ),
      raft: repairs(
        'setting the Raft directory aside, and creating a new one in an isolated network',
        tries('layRaft', '#member.start'),
        { tags: ['reversible'] },
      ),
      start: rejoins(
        'starting the node, so that it rejoins the cluster',
        tries('startMember', '#member.back'),
      ),
      back: rejoins(
        'waiting until that node is healthy and has every block',
        // A member that is not back lacks more than before, so the gate asks again.
        runs('seeBack', [toIf('isBack', '#letGo'), to('#gate.repair')], orStays()),
        { tags: ['reversible', 'watched'] },
      ),
    },
  },
  letGo: cleans(
    'removing the files that only the repair needed',
    runs('letGo', [toIf('byOperator', '#aborted'), to('#done')], stays),
  ),
  done: ends('finished', 'cluster', 'reversible', {
    says: 'the node is healthy again, and so are all others',
    name: 'repaired',
    went: 'well',
    tells: 'The node came back into the cluster of {chain}, with every block.',
  }),
  aborted: aborted('oneOut', {
    says: 'cancelled: if the node was out of the cluster, it stays out until you repair it',
    tells: 'The repair in {chain} was cancelled. If the node was out of the cluster, it stays out.',
  }),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and does nothing more until you have investigated',
    callable,
  ),
})

export const repairMachine = rules.createMachine(states)
