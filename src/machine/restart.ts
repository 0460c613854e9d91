import { setup } from 'xstate'
import {
  abortsTo,
  alarms,
  asksAgain,
  choosesNode,
  contradiction,
  runs,
  stays,
  to,
  toIf,
  tries,
  turnsBack,
} from './common-edges.ts'
import { commonActions, commonConditions, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table } from './skeleton.ts'

/** The steps of a rolling restart's states. */
export const restartSteps = [
  'check',
  'layNew',
  'weighRestart',
  'chooseNode',
  'restartNode',
  'seeBack',
  'putOldBack',
  'clearUp',
] as const
export type RestartStep = (typeof restartSteps)[number]

/** Raised whenever an old journal would replay differently. */
export const restartVersion = 1

type Context = RunContext<RestartStep, 'restart'>

const rules = setup({
  types: typesOf<Context>(),
  actors: stepsNamed(restartSteps),
  guards: {
    ...commonConditions,
    /** The node was restarted with new files, so the old ones may bring it back. */
    hasOld: ({ context }) => (context.facts.layNew as { isNew?: boolean } | undefined)?.isNew === true,
    wasPutBack: ({ context }) => context.facts.putOldBack !== undefined,
  },
  actions: commonActions,
})

/** The host of a node restarts it without evha, so the restart can be aborted anywhere. */
const callable = abortsTo('#clearUp')
const prepares = stateOf('prepare', 'cluster', ['reversible', 'preflight'], callable)
const allIn = stateOf('after', 'cluster', ['reversible', 'watched'], callable)
const changesNode = stateOf('after', 'oneAway', ['reversible', 'watched', 'insist'], callable)
const waitsForNode = stateOf('after', 'oneAway', ['reversible', 'watched'], callable)
const cleans = stateOf('after', 'cluster', ['reversible', 'insist'])

/** A rolling restart, state by state: followers first, one at a time, the leader last. */
const states = table('restart', {
  check: checks(
    'cluster',
    'inspecting every node of the cluster; nothing is changed',
    tries('check', '#layNew'),
  ),
  layNew: prepares(
    'installing the new files beside the old ones on every host',
    tries('layNew', '#gate.restart'),
  ),
  gate: onlyGate('restart', 'weighRestart', {
    standing: 'cluster',
    says: 'ready to restart the nodes, one after the other',
    title: 'Ready to restart',
    typing: 'Type the chain id to restart the nodes one after the other, or press Enter to decide later.',
    givesUp: 'each node is down once for some seconds; the chain pauses when its leader restarts',
    opens: '#node',
    irreversible: 'each node is down once for some seconds',
    on: callable,
  }),
  node: {
    initial: 'next',
    on: alarms(),
    states: {
      next: allIn(
        'waiting until every node is healthy and has every block, then choosing the next one',
        choosesNode('#node.restart', '#clearUp'),
      ),
      restart: changesNode(
        'restarting one node; the others keep running',
        tries('restartNode', '#node.back'),
        { hook: 'nodeLeaves', on: { ...callable, ...asksAgain('restart') } },
      ),
      back: waitsForNode(
        'waiting until that node is healthy and has every block',
        runs('seeBack', to('#node.next'), [
          contradiction(),
          { guard: 'hasOld', ...turnsBack('#node.old') },
          stays,
        ]),
      ),
      old: changesNode(
        'the node did not come back with the new files: restoring the old ones',
        tries('putOldBack', '#clearUp'),
      ),
    },
  },
  clearUp: cleans(
    'removing the new files that are not used',
    runs('clearUp', [toIf('wasPutBack', '#putBack'), toIf('byOperator', '#aborted'), to('#done')], stays),
  ),
  done: ends('finished', 'cluster', 'reversible', {
    says: 'the restart is complete, and every restarted node came back',
    name: 'restarted',
    went: 'well',
    tells: 'The restart of {chain} is complete, and every restarted node came back.',
  }),
  putBack: ends('returned', 'cluster', 'reversible', {
    says: 'one node did not come back with the new files and has the old ones again; the cluster runs',
    name: 'putBack',
    went: 'back',
    tells:
      '{chain} is running. One node did not come back with the new version or setting. It has the old one again, and evha did not restart the remaining nodes.',
  }),
  aborted: aborted('cluster', {
    says: 'cancelled: evha restarts no further node',
    tells: 'The restart of {chain} was cancelled; nodes that were already restarted stay as they are.',
  }),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and restarts no further node until you have investigated',
    callable,
  ),
})

export const restartMachine = rules.createMachine(states)
