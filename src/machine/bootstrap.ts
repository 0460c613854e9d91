import { assign, setup } from 'xstate'
import { abortsTo, alarms, orStays, runs, tries } from './common-edges.ts'
import { commonActions, commonConditions, endOf, stepsNamed, typesOf } from './common-rules.ts'
import type { RunContext } from './context.ts'
import { aborted, checks, ends, needsHuman, onlyGate, stateOf, table, unclear } from './skeleton.ts'

/** The steps of a bootstrap's states. */
export const bootstrapSteps = [
  'check',
  'layGround',
  'initChain',
  'shareChain',
  'layMembers',
  'smoke',
  'weighBootstrap',
  'startNodes',
  'seeBlocks',
  'tidy',
  'takeBack',
] as const
export type BootstrapStep = (typeof bootstrapSteps)[number]

/** Raised whenever an old journal would replay differently. */
export const bootstrapVersion = 1

type Context = RunContext<BootstrapStep, 'bootstrap'>

const rules = setup({
  types: typesOf<Context>(),
  actors: stepsNamed(bootstrapSteps),
  guards: commonConditions,
  actions: {
    ...commonActions,
    /** The first inspection could not find the proposer, because the chain did not exist yet. */
    noteProposer: assign(({ context, event }) => {
      const { proposerAddress } = endOf(event).value as { readonly proposerAddress?: string }
      const { facts } = context
      return { facts: { ...facts, check: { ...(facts.check as object), proposerAddress } } }
    }),
  },
})

/** Before the gate everything can still be removed from the hosts. */
const callable = abortsTo('#takeBack')
const prepares = stateOf('prepare', 'noChain', ['reversible', 'preflight'], callable)
const starts = stateOf('after', 'beginning', ['irreversible', 'watched', 'insist'], alarms('#unclear'))
const undoes = stateOf('abort', 'noChain', ['reversible', 'insist', 'leaves-hosts'])

/** A new chain, state by state: everything is installed and tried before the gate, and started after it. */
const states = table('bootstrap', {
  check: checks('noChain', 'inspecting every host; nothing is changed', tries('check', '#layGround')),
  layGround: prepares(
    'creating the user and the directories, and installing the binary on every host',
    tries('layGround', '#initChain'),
  ),
  initChain: prepares(
    'creating the signing key and the genesis on {source}',
    runs('initChain', { target: '#shareChain', actions: ['noteFacts', 'noteProposer'] }, orStays()),
  ),
  shareChain: prepares(
    'copying key, passphrase and genesis from {source} to the other hosts',
    tries('shareChain', '#layMembers'),
  ),
  layMembers: prepares(
    'installing the config and the unit of every node; no node can start yet',
    tries('layMembers', '#smoke'),
  ),
  smoke: prepares(
    'testing every unit in an isolated network, and bootstrapping its Raft directory',
    tries('smoke', '#gate.bootstrap'),
  ),
  gate: onlyGate('bootstrap', 'weighBootstrap', {
    standing: 'noChain',
    says: 'everything is prepared and tested: the chain can start',
    title: 'Ready to start the new chain',
    typing: 'Type the chain id to start every node, or press Enter to decide later; nothing runs yet.',
    givesUp: 'the nodes sign the first block; after that evha cannot undo anything',
    opens: '#chain.start',
    irreversible: 'the first block of the chain is signed',
    on: callable,
  }),
  chain: {
    initial: 'start',
    states: {
      start: starts('starting every node', tries('startNodes', '#chain.blocks', '#unclear')),
      blocks: starts(
        'waiting until every node is healthy, and comparing their blocks one by one',
        tries('seeBlocks', '#chain.tidy', '#unclear'),
        { tags: ['irreversible', 'watched'] },
      ),
      tidy: starts('removing the files that only the bootstrap needed', tries('tidy', '#done', '#unclear'), {
        standing: 'cluster',
        hook: 'producing',
      }),
      // The run may have come here before every node was started.
      unclear: unclear(
        'evha found contradictory evidence: the nodes keep running, and `evha resume` checks them again',
        '#chain.start',
      ),
    },
  },
  takeBack: undoes('removing everything that evha had put on the hosts', tries('takeBack', '#aborted')),
  done: ends('finished', 'cluster', 'irreversible', {
    says: 'the chain runs',
    name: 'bootstrapped',
    went: 'well',
    tells: '{chain} runs, and its nodes have the same blocks.',
  }),
  aborted: aborted('noChain', {
    says: 'aborted: no chain was started, and nothing of it is left on the hosts',
    tells: '{chain} was not started: the run was aborted, and the hosts are as they were.',
  }),
  needsHuman: needsHuman(
    'the files on the hosts contradict each other: nothing was started, and evha starts nothing until you have investigated',
    callable,
  ),
})

export const bootstrapMachine = rules.createMachine(states)
