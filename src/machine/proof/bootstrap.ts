import { bootstrapMachine } from '../bootstrap.ts'
import { act, byItself, given, inspects, type Scene, when } from './effect.ts'
import { type Law, ungatedEffect } from './laws.ts'
import type { Subject } from './subject.ts'
import type { Run, Size } from './world.ts'

/** Hosts of a new chain, reduced to what can cause two keys, a split cluster or a lost chain. */
export interface NewChain {
  /** The run that has claimed the first host. */
  readonly claim: Run | null
  /** Files of the chain lie on the hosts. */
  readonly laid: boolean
  /** The units require a permit. */
  readonly fenced: boolean
  /** How many keys were made for the chain. */
  readonly keys: number
  /** Every host has the same key and genesis. */
  readonly shared: boolean
  /** Each Raft directory names all members, because it was bootstrapped without contact to other nodes. */
  readonly bootstrapped: boolean
  /** The nodes have their permits. */
  readonly permitted: boolean
  /** How many nodes run. */
  readonly up: number
  readonly signed: boolean
}

const bare: NewChain = {
  claim: null,
  laid: false,
  fenced: false,
  keys: 0,
  shared: false,
  bootstrapped: false,
  permitted: false,
  up: 0,
  signed: false,
}

const acts = act<NewChain>
const isOwn = ({ claim }: NewChain, { run }: Pick<Scene, 'run'>) => claim === run

/** A change by a run on hosts that it has claimed, before any permit is given. */
const installs = (says: string, mayHappen: (world: NewChain) => boolean, changes: Partial<NewChain>) =>
  acts(says, (world, scene) =>
    given(isOwn(world, scene) && !world.permitted && mayHappen(world), () => ({ ...world, ...changes })),
  )

const mayStart = ({ laid: installed, fenced, keys, permitted }: NewChain) =>
  permitted || (installed && !fenced && keys > 0)

const host: Subject<NewChain>['actors'][number] = {
  name: 'a host',
  acts: [
    byItself(
      'systemd or a hand starts a node',
      (world, { nodes }) =>
        given(mayStart(world) && world.up < nodes, () => ({ ...world, up: world.up + 1 })),
      true,
    ),
    acts('a node goes down', (world) => given(world.up > 0, () => ({ ...world, up: world.up - 1 }))),
    byItself(
      'the nodes elect a leader, which signs a block',
      (world, { quorum }) => given(world.up >= quorum && !world.signed, () => ({ ...world, signed: true })),
      true,
    ),
  ],
}

const laws: readonly Law<NewChain>[] = [
  {
    name: 'twoKeys',
    broken: 'the chain has two keys, and nodes that sign with either',
    breaks: (_, { to: { world } }) => world.keys > 1,
  },
  {
    name: 'lostChain',
    broken: 'a chain that has signed blocks is taken off its hosts',
    breaks: ({ world: before }, { to: { world } }) => before.signed && !world.laid,
  },
  {
    name: 'startedUnasked',
    broken: 'a node of the chain runs although nobody approved its start',
    breaks: (_, { to: { world } }) => world.up > 0 && !world.permitted,
  },
  {
    name: 'startedUnready',
    broken: 'a node starts that lacks the key of the others, or whose Raft directory was not bootstrapped',
    breaks: (_, { to: { world } }) => world.up > 0 && !(world.shared && world.bootstrapped),
  },
  {
    name: 'leftOnHosts',
    broken: 'the run was aborted, and what it installed is still on the hosts',
    breaks: ({ pilot }, { to }) =>
      to.pilot !== pilot && to.pilot.view.outcome?.name === 'aborted' && to.world.claim === 'this',
  },
  ungatedEffect,
]

const produces = ({ signed, up }: NewChain, { quorum }: Size) => !signed || up >= quorum

/** The bootstrap as the search sees it. */
export const bootstrap: Subject<NewChain> = {
  name: 'bootstrap',
  machine: bootstrapMachine,
  effects: {
    check: inspects(({ claim, laid: installed }) => when(claim === null && !installed)),
    layGround: {
      needs: null,
      acts: [
        acts('the first host is claimed, and the hosts are made ready', (world, { run }) =>
          given(world.claim === null && !world.laid, () => ({
            ...world,
            claim: run,
            laid: true,
            fenced: true,
          })),
        ),
      ],
      done: (world, scene) => when(isOwn(world, scene)),
    },
    initChain: {
      needs: null,
      acts: [installs('the node makes a key and a genesis', ({ keys }) => keys === 0, { keys: 1 })],
      done: (world, scene) => when(isOwn(world, scene) && world.keys > 0),
    },
    shareChain: {
      needs: null,
      acts: [installs('the other hosts get key and genesis', ({ keys }) => keys > 0, { shared: true })],
      done: (world, scene) => when(isOwn(world, scene) && world.shared),
    },
    layMembers: inspects((world, scene) => when(isOwn(world, scene) && world.shared)),
    smoke: {
      needs: null,
      acts: [
        installs('each Raft directory is bootstrapped, in a network of its own', ({ shared }) => shared, {
          bootstrapped: true,
        }),
      ],
      done: (world, scene) => when(isOwn(world, scene) && world.bootstrapped),
    },
    weighBootstrap: inspects((world, scene) =>
      when(isOwn(world, scene) && world.bootstrapped, { digest: 'evidence of bootstrap' }),
    ),
    startNodes: {
      needs: 'bootstrap',
      acts: [
        acts('the nodes get their permits, and some or all are started', (world, scene) =>
          !isOwn(world, scene) || world.permitted
            ? []
            : [
                { ...world, permitted: true },
                { ...world, permitted: true, up: scene.nodes, signed: true },
              ],
        ),
      ],
      done: (world, { nodes }) => when(world.permitted && world.up === nodes),
    },
    seeBlocks: inspects((world, { nodes }) => when(world.signed && world.up === nodes)),
    tidy: {
      needs: 'bootstrap',
      acts: [
        acts('the claim of the run ends', (world, scene) =>
          given(isOwn(world, scene), () => ({ ...world, claim: null })),
        ),
      ],
      done: (world, scene) => when(!isOwn(world, scene)),
    },
    takeBack: {
      needs: null,
      acts: [installs('the hosts are made as they were', () => true, bare)],
      done: (world, scene) => when(!isOwn(world, scene)),
    },
  },
  actors: [host],
  granted: { refusesOld: true, wholeJournal: true },
  start: bare,
  laws,
  goal: 'bootstrapped',
  owes: {
    says: 'nodes of the chain may run, and no way leads to a chain on all of them',
    goal: ({ world }) => world.permitted,
  },
  produces,
  nextAttempt: (world) => world,
  remembers: () => [],
  reaches: { bootstrap: ({ path }) => path.startsWith('chain.') },
}
