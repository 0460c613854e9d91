import { setup } from 'xstate'
import { abortsTo, approves, runs, stays, to, toIf, tries, turnsBack } from './common-edges.ts'
import { commonActions, commonConditions, endOf, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, gate, needsHuman, onlyGate, stateOf, table } from './skeleton.ts'

const haltSteps = [
  'check',
  'layNew',
  'weighRestart',
  'haltAll',
  'swapAll',
  'weighStart',
  'startAll',
  'startOld',
  'clearUp',
] as const
export type HaltStep = (typeof haltSteps)[number]

/** Raised whenever an old journal would replay differently. */
export const haltVersion = 1

type Context = RunContext<HaltStep, 'restart' | 'start'>

const rules = setup({
  types: typesOf<Context>(),
  actors: stepsNamed(haltSteps),
  guards: {
    ...commonConditions,
    staysHalted: ({ event }) => (endOf(event).value as { halts?: boolean } | undefined)?.halts === true,
    wentBack: ({ context }) => context.facts.startOld !== undefined,
  },
  actions: commonActions,
})

const [callable, goesBack] = [abortsTo('#clearUp'), abortsTo('#all.old')]
const prepares = stateOf('prepare', 'cluster', ['reversible', 'preflight'], callable)
const allDown = stateOf('after', 'allStopped', ['reversible', 'chain-stopped', 'armed'], goesBack)
const returns = stateOf('after', 'allStopped', ['reversible', 'chain-stopped', 'insist', 'armed'])
const cleans = stateOf('after', 'cluster', ['reversible', 'insist'])
const orBack = turnsBack('#all.old')

const first = onlyGate('restart', 'weighRestart', {
  standing: 'cluster',
  says: 'ready to stop all members at one height',
  title: 'Ready to stop all members',
  typing: 'Type the chain id to stop all members, or press Enter to decide later.',
  givesUp: 'the chain is down until the members run again',
  opens: '#all',
  irreversible: 'the chain is down',
  on: callable,
})

const start = gate('start', 'weighStart', {
  standing: 'allStopped',
  says: 'the chain is halted, and all members are stopped',
  asks: {
    of: 'after',
    title: 'The chain is halted',
    typing: 'Type the chain id to start all members, or press Enter to leave the chain halted.',
    givesUp: 'once the chain has made a block, evha cannot restore the old files',
  },
  tags: ['reversible', 'waiting', 'chain-stopped'],
  on: { ...goesBack, APPROVE: approves('start', '#all.start', 'the chain continues with the new files') },
})

/** `evha restart --together`, state by state. */
const states = table('halt', {
  check: checks(
    'cluster',
    'inspecting every node of the cluster; nothing is changed',
    tries('check', '#layNew'),
  ),
  layNew: prepares(
    'installing the new files beside the old ones on every host',
    tries('layNew', '#gate.restart'),
  ),
  gate: { ...first, states: { ...first.states, start } },
  all: {
    initial: 'stop',
    states: {
      // After an interruption nobody knows whether the members have one height.
      stop: allDown('stopping all members at one height', runs('haltAll', to('#all.swap'), orBack), {
        on: { ...goesBack, RESUME: { target: '#all.old', actions: 'voidApprovals' } },
      }),
      swap: allDown(
        'giving every member its new files',
        runs('swapAll', [toIf('staysHalted', '#gate.start'), to('#all.start')], orBack),
      ),
      start: allDown('starting all members', runs('startAll', to('#clearUp'), orBack)),
      old: returns(
        'starting all members, with their old files unless the chain has made a new block',
        runs('startOld', to('#clearUp'), stays),
      ),
    },
  },
  clearUp: cleans(
    'removing the new files that are not used',
    runs('clearUp', [toIf('byOperator', '#aborted'), toIf('wentBack', '#putBack'), to('#done')], stays),
  ),
  done: ends('finished', 'cluster', 'reversible', {
    says: 'the restart is complete, and every restarted node came back',
    name: 'restarted',
    went: 'well',
    tells: 'The restart of {chain} is complete, and every restarted node came back.',
  }),
  putBack: ends('returned', 'cluster', 'reversible', {
    says: 'the restart has failed, and evha has started the members again',
    name: 'putBack',
    went: 'back',
    tells: 'The restart of {chain} has failed, and evha has started its members again.',
  }),
  aborted: aborted('cluster', {
    says: 'cancelled: the members are running',
    tells: 'The restart of {chain} was cancelled, and its members are running.',
  }),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and stops no node until you have investigated',
    callable,
  ),
})

export const haltMachine = rules.createMachine(states)
