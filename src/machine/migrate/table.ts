import { because, runs, stays, to, tries } from '../common-edges.ts'
import { aborted, checks, ends, needsHuman, stateOf, table } from '../skeleton.ts'
import { abort } from './abort.ts'
import { commit } from './commit.ts'
import { abortable, rollable } from './edges.ts'
import { gates, migrated } from './gates.ts'
import { rollback } from './rollback.ts'
import { rules } from './rules.ts'
import { window } from './window.ts'

/** Raised whenever an old journal would replay differently; evha refuses a journal of another version. */
export const machineVersion = 4

const prepares = stateOf('prepare', 'alone', ['reversible'], abortable)
const watches = stateOf('after', 'cluster', ['irreversible', 'watched'], rollable)
const finishes = stateOf('after', 'cluster', ['irreversible'])
const halts = stateOf('end', 'halting', ['unsafe', 'insist'])

/**
 * The migration, state by state. Every state has its sentence, and every irreversible edge says what it gives up. The
 * table knows no host, no command and no clock.
 */
const states = table('migrate', {
  check: checks('alone', 'inspecting every host; nothing is changed', tries('check', '#preparePeers')),
  preparePeers: prepares(
    'preparing the peers of {source}; the chain runs',
    tries('preparePeers', '#copySigner'),
  ),
  copySigner: prepares(
    'copying signer.json from {source} to each peer, through this workstation',
    tries('copySigner', '#seedData'),
  ),
  seedData: prepares('copying the data of {source} while the chain runs', tries('seedData', '#smoke')),
  smoke: prepares(
    'testing binary, key and config on all hosts, each in an isolated network',
    tries('smoke', '#gate.cutover'),
  ),
  gate: gates,
  window,
  commit,
  verifyElection: watches(
    'checking leader, members, hashes and heights on every node',
    tries('verifyElection', '#soak'),
    { tags: ['irreversible', 'insist', 'watched'] },
  ),
  soak: watches('watching every node for a height signed twice', tries('soak', '#gate.finish')),
  finish: finishes('making the new units permanent and archiving the old one', tries('finish', '#done'), {
    outcome: migrated,
    // Until the step is done, a rollback finds everything that it needs.
    on: { ROLLBACK: rollable.ROLLBACK },
  }),
  done: ends('finished', 'cluster', 'irreversible', {
    says: 'migrated: the cluster has replaced the single sequencer',
    ...migrated,
  }),
  abort,
  aborted: aborted('backAlone', {
    says: 'aborted: the migration was cancelled, and everything that it had prepared is removed',
    tells: '{chain} was not migrated: the run was aborted.',
  }),
  rollback,
  rolledBack: ends('rolledBack', 'backAlone', 'irreversible', {
    says: 'rolled back: {source} is the single sequencer again',
    name: 'rolledBack',
    went: 'back',
    tells: '{chain} is back on a single sequencer: the migration was rolled back.',
  }),
  halt: halts(
    'a height was signed twice: stopping every node; none starts again by itself',
    // A human is asked only after every writer was stopped, whatever the failure.
    runs('stopWriters', to('#needsHuman'), stays),
  ),
  needsHuman: needsHuman(
    'evha found contradictory evidence, and starts nothing until you have investigated',
    {
      ABORT: { target: '#abort', guard: 'neverCommitted', actions: because('operator') },
      ROLLBACK: { target: '#gate.rollback', guard: 'wasCommitted' },
    },
  ),
})

export const migrateMachine = rules.createMachine(states)
