import { setup } from 'xstate'
import { changes, reads } from '../../src/base/command.ts'
import { approved, collectsEvidence, forgets, tries } from '../../src/machine/common-edges.ts'
import { begun, commonActions, commonConditions, endOf, stepsNamed } from '../../src/machine/common-rules.ts'
import type { MachineEvent, Meta, RunContext, RunInput, Tag } from '../../src/machine/context.ts'
import { migrate } from '../../src/machine/proof/migrate.ts'
import { provable } from '../../src/machine/proof/prove.ts'
import { procedure } from '../../src/run/procedure.ts'
import { done, fact, notYet, readsOnly, type Step } from '../../src/step-kit/step.ts'

// The smallest possible procedure: it leaves a card on every host, one after the other.

const names = ['look', 'weighVisit', 'leaveCard'] as const
type Name = (typeof names)[number]

const rules = setup({
  types: {
    context: {} as RunContext<Name, 'visit'>,
    events: {} as MachineEvent,
    input: {} as RunInput,
    meta: {} as Meta,
    tags: {} as Tag,
  },
  actors: stepsNamed(names),
  guards: {
    ...commonConditions,
    wasEverywhere: ({ context, event }) =>
      (endOf(event).value as Facts['leaveCard']).visited.length === context.nodes,
  },
  actions: commonActions,
})

const visited = { name: 'visited', went: 'well', tells: 'Every host of {chain} has a card.' } as const

const machine = rules.createMachine({
  id: 'visit',
  context: ({ input }) => begun(input),
  initial: 'look',
  on: { RETRY: { actions: 'clearFailure' }, RESUME: { actions: 'voidApprovals' } },
  states: {
    look: {
      id: 'look',
      meta: { phase: 'prepare', standing: 'alone', says: 'looking at {source}' },
      tags: ['reversible', 'untouched', 'preflight'],
      invoke: tries('look', '#visit'),
    },
    visit: {
      id: 'visit',
      meta: {
        phase: 'gate',
        standing: 'alone',
        says: 'ready to visit',
        asks: {
          of: 'prepare',
          title: 'Ready to visit',
          typing: 'Type the chain id to leave cards.',
          givesUp: 'a card stays on every host',
        },
      },
      tags: ['reversible', 'waiting'],
      invoke: collectsEvidence('weighVisit', 'visit'),
      exit: forgets('visit'),
      on: {
        APPROVE: {
          target: '#card',
          guard: approved('visit'),
          actions: 'noteApproval',
          meta: { irreversible: 'a card stays on every host' },
        },
      },
    },
    card: {
      id: 'card',
      meta: { phase: 'after', standing: 'alone', says: 'leaving a card on the next host' },
      tags: ['irreversible', 'insist'],
      invoke: {
        src: 'leaveCard',
        id: 'leaveCard',
        onDone: [
          { guard: 'wasEverywhere', target: '#done', actions: 'noteFacts' },
          { target: '#card', reenter: true, actions: 'noteFacts' },
        ],
        onError: { actions: 'noteFailure' },
      },
    },
    done: {
      id: 'done',
      type: 'final',
      meta: { phase: 'end', standing: 'alone', says: 'every host has a card', outcome: visited },
      tags: ['irreversible'],
    },
    needsHuman: { id: 'needsHuman', meta: { phase: 'end', standing: 'unknown' }, tags: ['unsafe'] },
  },
})

interface Facts {
  look: { readonly height: number }
  weighVisit: { readonly digest: string; readonly evidence: readonly (readonly [string, string])[] }
  leaveCard: { readonly visited: readonly string[] }
}

export const card = '/var/lib/card'

const look: Step<'look', Facts> = {
  name: 'look',
  plan: () => ['look at the source'],
  ...readsOnly,
  verify: async (context) => {
    const state = await context.rpc(context.source).state()
    if (state.kind !== 'ok') return notYet('the source says nothing')
    return done({ height: state.value.lastBlockHeight })
  },
}

const weighVisit: Step<'weighVisit', Facts> = {
  name: 'weighVisit',
  plan: () => ['show where the chain stands'],
  ...readsOnly,
  verify: (context) => {
    const { height } = fact(context, 'look')
    return Promise.resolve(done({ digest: `at ${height}`, evidence: [['head', String(height)]] }))
  },
}

/** Leaves a card on the next host, in order; the facts name the hosts that have one. */
const leaveCard: Step<'leaveCard', Facts> = {
  name: 'leaveCard',
  plan: () => ['leave a card'],
  precheck: () => Promise.resolve(),
  apply: async ({ nodes, facts, asked }) => {
    const visited = facts.leaveCard?.visited ?? []
    const next = nodes.find(({ spec }) => !visited.includes(spec.name))
    await next?.remote.run(changes('leave a card', ['mkdir', '-p', `${card}/${String(asked)}`]))
    return undefined
  },
  verify: async ({ nodes, facts, asked }) => {
    const visited = facts.leaveCard?.visited ?? []
    const next = nodes.find(({ spec }) => !visited.includes(spec.name))
    if (next === undefined) return notYet('nobody is left')
    const seen = await next.remote.run(reads('look for the card', ['test', '-d', `${card}/${String(asked)}`]))
    if (seen.kind !== 'finished' || seen.exitCode !== 0) return notYet(`${next.spec.name} has no card`)
    return done({ visited: [...visited, next.spec.name] })
  },
  irreversible: 'a card stays where it lies',
  keepsJournal: 'first',
}

export const visit = procedure<Facts, Name>({
  name: 'visit',
  noun: 'visit',
  version: 1,
  machine,
  releasedGraphs: [],
  worksOn: 'single',
  hasRollback: true,
  isRehearsed: false,
  abortDoes: 'leaves no further card',
  whenSignedTwice: (run) => `see who did, in ${run}`,
  gates: ['visit'],
  steps: { look, weighVisit, leaveCard },
  sees: {
    look: ({ height }, source) => ({ by: 'single', node: source, height, says: `${source} produces` }),
  },
  evidence: ({ leaveCard: left }) => [
    { title: 'the cards', rows: (left?.visited ?? []).map((name) => [name, 'has one']) },
  ],
  figures: () => ({}),
  proof: provable(migrate),
})
