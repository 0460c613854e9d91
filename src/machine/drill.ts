import { setup } from 'xstate'
import {
  abortsTo,
  alarms,
  asksAgain,
  choosesNode,
  contradiction,
  runs,
  to,
  tries,
  turnsBack,
} from './common-edges.ts'
import { commonActions, commonConditions, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table } from './skeleton.ts'

/** The steps of a failover drill's states. */
export const drillSteps = ['check', 'weighDrill', 'chooseNode', 'strikeNode', 'seeWhole', 'rest'] as const
export type DrillStep = (typeof drillSteps)[number]

/** Raised whenever an old journal would replay differently. */
export const drillVersion = 1

const rules = setup({
  types: typesOf<RunContext<DrillStep, 'drill'>>(),
  actors: stepsNamed(drillSteps),
  guards: commonConditions,
  actions: commonActions,
})

/** A host recovers from each failure without evha, so the drill can be aborted anywhere. */
const callable = abortsTo('#aborted')
const allIn = stateOf('after', 'cluster', ['reversible', 'watched'], callable)
const oneAway = stateOf('after', 'oneAway', ['reversible', 'watched'], callable)

/** A failover drill, state by state: one node fails, and the next round waits until the cluster is whole again. */
const states = table('drill', {
  check: {
    ...checks(
      'cluster',
      'inspecting every node of the cluster; nothing is changed',
      tries('check', '#gate.drill'),
    ),
    on: callable,
  },
  gate: onlyGate('drill', 'weighDrill', {
    standing: 'cluster',
    says: 'ready to drill: evha will make nodes of the running chain fail',
    title: 'Ready to drill',
    typing: 'Type the chain id to make the first node fail, or press Enter to decide later.',
    givesUp: 'evha makes one node fail in each round; if it is the leader, the chain pauses for the failover',
    opens: '#round',
    irreversible: 'nodes of the running chain fail, one in each round',
    on: callable,
  }),
  round: {
    initial: 'next',
    on: alarms(),
    states: {
      next: allIn(
        'checking that every node is healthy, then choosing the one to fail',
        choosesNode('#round.strike', '#done'),
      ),
      strike: oneAway('making the chosen node fail', tries('strikeNode', '#round.whole'), {
        hook: 'nodeLeaves',
        on: { ...callable, ...asksAgain('drill') },
      }),
      whole: oneAway(
        'waiting until every node is healthy and has every block',
        runs('seeWhole', to('#round.rest'), [contradiction(), turnsBack('#notWhole')]),
      ),
      rest: allIn('every node is healthy; waiting for the next round', tries('rest', '#round.next')),
    },
  },
  done: ends('finished', 'cluster', 'reversible', {
    says: 'the drill has passed: every node was back after every round',
    name: 'drilled',
    went: 'well',
    tells: 'Every node of {chain} was back after every round.',
  }),
  notWhole: ends('needsHuman', 'oneAway', 'reversible', {
    says: 'not every node came back after the last round: evha makes no further node fail',
    name: 'notWhole',
    went: 'nowhere',
    tells: 'The drill of {chain} has ended: after its last round not every node came back.',
  }),
  aborted: aborted('cluster', {
    says: 'cancelled: evha makes no further node fail',
    tells: 'The drill of {chain} was cancelled. A node that it made fail comes back by itself.',
  }),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and makes no further node fail until you have investigated',
    callable,
  ),
})

export const drillMachine = rules.createMachine(states)
