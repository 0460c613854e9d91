import { cures, repairMachine } from '../repair.ts'
import { type Act, act, byItself, type Effect, given, inspects, when } from './effect.ts'
import { type Law, ungatedEffect } from './laws.ts'
import type { Subject } from './subject.ts'
import type { Run, Size } from './world.ts'

/** A cluster with one member out, reduced to what can harm it during the repair. */
export interface OneSick {
  /** How many good members went down by themselves. */
  readonly away: number
  /** The run that refuses every start of the member until it releases it. */
  readonly held: Run | null
  readonly up: boolean
  /** The others alone have committed a block since it last ran, so its votes no longer count. */
  readonly outvoted: boolean
  /** Its old store, an incomplete copy, or a complete one. */
  readonly store: 'own' | 'half' | 'copied'
  /** Its old directory with entries for the old store, none, or a new one that names the members and has no entry. */
  readonly raft: 'own' | 'none' | 'new'
  /** Its execution client: unchanged, with half of its data, ahead of the store, or level with it. */
  readonly client: 'own' | 'half' | 'ahead' | 'level'
  /** A full node without a key drives its execution client. */
  readonly led: boolean
}

const acts = act<OneSick>
const good = ({ away }: OneSick, { nodes }: Size) => nodes - 1 - away
/** Only while all others are in. */
const besideAll = (output: (world: OneSick) => readonly unknown[]): Effect<OneSick> =>
  inspects((world) => (world.away === 0 ? output(world) : null))

/** A change by a run to the member, unless another run holds it. */
const changes = (
  says: string,
  mayHappen: (world: OneSick, run: Run) => boolean,
  to: (run: Run) => Partial<OneSick>,
): Act<OneSick> =>
  acts(says, (world, { run }) => given(mayHappen(world, run), () => ({ ...world, ...to(run) })))

const isOwn = ({ held }: OneSick, run: Run) => held === run

const digest = 'evidence of repair'

/** The smallest cure for the visible damage. */
const lacks = ({ store, raft, client }: OneSick) =>
  client === 'half' || client === 'ahead'
    ? 'client'
    : store === 'half'
      ? 'store'
      : raft === 'none'
        ? 'raft'
        : 'start'

/** The possible findings of a look: any problem at first, and at least the visible damage. */
const findings = (world: OneSick) =>
  cures.slice(cures.indexOf(lacks(world))).map((cure) => ({ digest, cure }))

const laws: readonly Law<OneSick>[] = [
  {
    name: 'goodTaken',
    broken: 'the run itself takes a good member down',
    breaks: ({ world }, { to, by }, size) => by !== null && good(to.world, size) < good(world, size),
  },
  {
    name: 'halfStore',
    broken: 'the member runs, or can be started, with half a store',
    breaks: (_, { to: { world } }) => world.store === 'half' && (world.up || world.held === null),
  },
  {
    name: 'otherLog',
    broken: 'the member runs with a Raft log that is not that of its store: elected, it signs heights again',
    breaks: (_, { to: { world } }) => world.store === 'copied' && world.raft === 'own' && world.up,
  },
  {
    name: 'lateJoiner',
    broken: 'the member is started beside a leader without a Raft directory that names the members',
    breaks: (_, { to: { world }, by }) => by !== null && world.raft === 'none' && world.up,
  },
  {
    name: 'forgottenVote',
    broken: 'the Raft directory of the member is set aside while its votes may still count',
    breaks: ({ world }, { to }) => world.raft !== 'none' && to.world.raft === 'none' && !world.outvoted,
  },
  {
    name: 'twoOnOneClient',
    broken: 'the member runs, or can be started, while another node drives its execution client',
    breaks: (_, { to: { world } }) => world.led && (world.up || world.held === null),
  },
  {
    name: 'storeBehindClient',
    broken: 'the member runs over an execution client that is half there, or ahead of its store',
    breaks: (_, { to: { world } }) => (world.client === 'half' || world.client === 'ahead') && world.up,
  },
  ungatedEffect,
]

/** The repair as the search sees it. */
export const repair: Subject<OneSick> = {
  name: 'repair',
  machine: repairMachine,
  effects: {
    check: besideAll(() => [{}]),
    weighRepair: besideAll(findings),
    holdMember: {
      needs: 'repair',
      acts: [
        acts('the member is held and stopped', (world, { run }) => [
          { ...world, held: run, up: false, led: false },
        ]),
        acts('the others alone commit a block', (world, size) =>
          given(world.held !== null && good(world, size) >= size.quorum, () => ({
            ...world,
            outvoted: true,
          })),
        ),
      ],
      done: (world, { run }) => when(isOwn(world, run) && world.outvoted, { lacks: lacks(world) }),
    },
    copyStore: {
      needs: 'repair',
      acts: [
        changes('its Raft directory is set aside', isOwn, () => ({ raft: 'none' })),
        changes(
          'its own store is set aside',
          (world, run) => isOwn(world, run) && world.raft === 'none',
          () => ({ store: 'half' }),
        ),
        changes(
          'the copy becomes whole',
          (world, run) => isOwn(world, run) && world.store === 'half',
          () => ({ store: 'copied' }),
        ),
      ],
      done: ({ store }) => when(store === 'copied'),
    },
    healClient: {
      needs: 'repair',
      acts: [
        changes(
          'the data of its execution client is set aside',
          (world, run) => isOwn(world, run) && !world.led,
          () => ({ client: 'half', store: 'half' }),
        ),
        changes(
          'a full node leads its execution client, ahead of the store',
          (world, run) => isOwn(world, run),
          () => ({ client: 'ahead', led: true, store: 'half' }),
        ),
        changes('the full node is ended', isOwn, () => ({ led: false })),
        changes(
          'the store gets the blocks since',
          (world, run) => isOwn(world, run) && world.client === 'ahead' && !world.led,
          () => ({ client: 'level', store: 'copied' }),
        ),
      ],
      done: ({ client, store, led }) => when(client === 'level' && store === 'copied' && !led),
    },
    layRaft: {
      needs: 'repair',
      acts: [
        changes('its Raft directory is set aside', isOwn, () => ({ raft: 'none' })),
        changes(
          'a new one names the members',
          (world, run) => isOwn(world, run) && world.raft === 'none',
          () => ({ raft: 'new' }),
        ),
      ],
      done: ({ raft }) => when(raft === 'new'),
    },
    startMember: {
      needs: 'repair',
      acts: [
        changes(
          'the member is let go and started',
          (world, run) => world.held === null || isOwn(world, run),
          () => ({ held: null, up: true, outvoted: false, led: false }),
        ),
      ],
      done: ({ held }) => when(held === null),
    },
    seeBack: inspects(({ up }) => (up ? [{ isBack: true }, { isBack: false }] : null)),
    letGo: inspects(),
  },
  actors: [
    {
      name: 'a host',
      acts: [
        byItself('a good member goes down by itself', (world) =>
          given(world.away === 0, () => ({ ...world, away: 1 })),
        ),
        byItself('it comes back', (world) => given(world.away > 0, () => ({ ...world, away: 0 })), true),
        byItself('the member ends', (world) => given(world.up, () => ({ ...world, up: false }))),
        byItself(
          'systemd, a reboot or a hand starts the member',
          (world) => given(world.held === null && !world.up, () => ({ ...world, up: true })),
          true,
        ),
      ],
    },
  ],
  granted: { refusesOld: true, wholeJournal: true },
  start: {
    away: 0,
    held: null,
    up: false,
    outvoted: false,
    store: 'own',
    raft: 'own',
    client: 'own',
    led: false,
  },
  laws,
  goal: 'repaired',
  owes: {
    says: 'the member is held or was changed, and no way leads to its return',
    goal: ({ world, pilot: { view } }) => world.held !== null && view.path.startsWith('member.'),
  },
  produces: (world, size) => good(world, size) + (world.up ? 1 : 0) >= size.quorum,
  nextAttempt: (world) => world,
  remembers: ({ facts, returnCause, approvals }) => [
    'repair' in approvals,
    (facts['weighRepair'] as { cure?: string } | undefined)?.cure,
    returnCause === 'operator',
  ],
  reaches: { repair: ({ path }) => path.startsWith('member.') || path === 'letGo' },
}
