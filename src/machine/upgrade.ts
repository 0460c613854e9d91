import { setup } from 'xstate'
import {
  abortsTo,
  asksAgain,
  contradiction,
  orStays,
  runs,
  to,
  toIf,
  tries,
  turnsBack,
} from './common-edges.ts'
import { commonActions, commonConditions, endOf, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table } from './skeleton.ts'

export const upgradeSteps = [
  'check',
  'installVersion',
  'tryVersion',
  'collectEvidence',
  'switchVersion',
  'awaitBlock',
  'endUpgrade',
] as const
export type UpgradeStep = (typeof upgradeSteps)[number]

/** Raised whenever an old journal would replay differently. */
export const upgradeVersion = 1

const runsNow = (event: { readonly type: string }) => (endOf(event).value as { readonly runs?: string }).runs

const rules = setup({
  types: typesOf<RunContext<UpgradeStep, 'restart'>>(),
  actors: stepsNamed(upgradeSteps),
  guards: {
    ...commonConditions,
    runsNew: ({ event }) => runsNow(event) === 'new',
    runsOld: ({ event }) => runsNow(event) === 'old',
  },
  actions: commonActions,
})

/** The host completes a switch that has begun, so an abort only waits for it. The host's result names the outcome. */
const callable = abortsTo('#clearUp')
const prepares = stateOf('prepare', 'alone', ['reversible', 'preflight'], callable)
const switches = stateOf('after', 'upgrading', ['reversible'], callable)
const cleans = stateOf('after', 'upgrading', ['reversible', 'insist'])

/** The restart of a single sequencer, most often with a new version, state by state. */
const states = table('upgrade', {
  check: checks('alone', 'inspecting the sequencer; nothing is changed', tries('check', '#install')),
  install: prepares('installing the new version beside the old one', tries('installVersion', '#trial')),
  trial: prepares('trying both versions on a copy of the store', tries('tryVersion', '#gate.restart')),
  gate: onlyGate('restart', 'collectEvidence', {
    standing: 'alone',
    says: 'ready to restart {source}',
    title: 'Ready to restart the sequencer',
    typing: 'Type the chain id to restart the sequencer, or press Enter to decide later.',
    givesUp: 'the chain pauses while its sequencer restarts',
    opens: '#version',
    irreversible: 'the chain pauses while its sequencer restarts',
    on: callable,
  }),
  version: {
    initial: 'switch',
    states: {
      switch: switches('restarting {source}', tries('switchVersion', '#version.block'), {
        on: { ...callable, ...asksAgain('restart') },
      }),
      block: switches(
        'waiting for a block; without one the host restores the old version',
        runs('awaitBlock', to('#clearUp'), [contradiction(), turnsBack('#clearUp')]),
      ),
    },
  },
  clearUp: cleans(
    'checking the blocks, and removing the files that are not used',
    runs('endUpgrade', [toIf('runsNew', '#done'), toIf('runsOld', '#putBack'), to('#aborted')], orStays()),
  ),
  done: ends('finished', 'alone', 'reversible', {
    says: 'the sequencer has restarted, and makes blocks',
    name: 'restarted',
    went: 'well',
    tells: 'The sequencer of {chain} has restarted as you asked, and makes blocks.',
  }),
  putBack: ends('returned', 'alone', 'reversible', {
    says: 'the new version made no block, and the old one runs again',
    name: 'putBack',
    went: 'back',
    tells: 'The new version made no block. The sequencer of {chain} makes blocks with the old version again.',
  }),
  aborted: aborted('alone', {
    says: 'cancelled: evha does not restart the sequencer',
    tells: 'The upgrade of {chain} was cancelled.',
  }),
  needsHuman: needsHuman('evha found contradictory evidence, and changes nothing more', callable),
})

export const upgradeMachine = rules.createMachine(states)
