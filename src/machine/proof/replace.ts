import { replaceMachine } from '../replace.ts'
import { type Act, act, given, inspects, type Scene, when } from './effect.ts'
import { type Law, ungatedEffect } from './laws.ts'
import {
  actorsBesideReplace,
  isAsItWas,
  isOver,
  type MemberPhase,
  moved,
  newOnesLead,
  oldOnesLead,
  others,
  type Replaced,
  runsOld,
  untouched,
  waitsFor,
} from './replaced.ts'
import type { Subject } from './subject.ts'
import type { Size } from './world.ts'

const acts = act<Replaced>
const isOwn = ({ claim }: Replaced, { run }: Pick<Scene, 'run'>) => claim === run

/** A change by a run on hosts that it has claimed. */
const changes = (
  says: string,
  mayHappen: (world: Replaced, size: Size) => boolean,
  to: (world: Replaced) => Partial<Replaced>,
): Act<Replaced> =>
  acts(says, (world, scene) =>
    given(isOwn(world, scene) && mayHappen(world, scene), () => ({ ...world, ...to(world) })),
  )

const moves = (
  says: string,
  from: MemberPhase,
  to: MemberPhase,
  may: (world: Replaced, size: Size) => boolean = () => true,
): Act<Replaced> =>
  changes(
    says,
    (world, size) => world[from] > 0 && may(world, size),
    (world) => moved(world, from, to),
  )

const begins = acts('the first host is claimed', (world: Replaced, { run }) =>
  given(world.claim === null && !isOver(world), () => ({ ...world, claim: run })),
)
const goesOver = changes(
  'node-1 starts with the new list',
  (world) => isOver(world) && world.first === 'aside',
  () => ({ first: 'new' }),
)

const laws: readonly Law<Replaced>[] = [
  {
    name: 'oldLog',
    broken: 'the new members may make a block while one can start whose old Raft log wins over theirs',
    breaks: (_, { to: { world } }, size) =>
      newOnesLead(world, size) &&
      runsOld(world, size) + world.down + world.aside + (['down', 'aside'].includes(world.first) ? 1 : 0) > 0,
  },
  {
    name: 'forgotten',
    broken: 'two members at once lack blocks that the cluster may have made with them alone',
    breaks: (_, { to: { world } }) => world.behind > 1,
  },
  {
    name: 'signedUnread',
    broken: 'the new list is decided for although nobody knows the last block of the old members',
    breaks: ({ world: before }, { to: { world } }) => !isOver(before) && isOver(world) && !before.read,
  },
  ungatedEffect,
]

/** The replacement as the search sees it. */
export const replace: Subject<Replaced> = {
  name: 'replace',
  machine: replaceMachine,
  effects: {
    // A runbook may name the members that the cluster has.
    check: inspects(({ claim }) => (claim === null ? [{}, { comes: [], leaves: [] }] : null)),
    layNew: { needs: null, acts: [begins], done: (world, scene) => when(isOwn(world, scene)) },
    copyStore: inspects((world, scene) => when(isOwn(world, scene))),
    stageMembers: {
      needs: null,
      acts: [changes('the next Raft directories are made', isAsItWas, () => ({ staged: true }))],
      done: (world, scene) => when(isOwn(world, scene) && world.staged),
    },
    weighReplace: inspects((world, scene) =>
      when(isOwn(world, scene) && isAsItWas(world, scene), { digest: 'evidence of replace' }),
    ),
    arm: {
      needs: 'replace',
      acts: [
        changes('it is not decided yet, and the dead-man switches are armed', isAsItWas, () => ({
          decision: 'open',
          armed: true,
          back: 0,
        })),
      ],
      done: (world, scene) => when(isOwn(world, scene) && world.armed),
    },
    stopMembers: {
      needs: 'replace',
      acts: [
        changes(
          'a member is stopped',
          (world, size) => world.armed && untouched(world, size) > 0,
          ({ down }) => ({ down: down + 1 }),
        ),
        changes(
          'node-1 is stopped',
          ({ armed, first, decision }) => armed && first === 'runs' && decision === 'open',
          () => ({ first: 'down' }),
        ),
        changes(
          'the last block is read',
          (world, size) => runsOld(world, size) === 0 && world.waits === 0,
          () => ({ read: true }),
        ),
        moves('a member is set aside', 'down', 'aside', ({ read }) => read),
        changes(
          'node-1 is set aside',
          ({ first, read }) => first === 'down' && read,
          () => ({ first: 'aside' }),
        ),
      ],
      done: (world, size) =>
        when(world.read && world.first === 'aside' && world.aside === others(world, size)),
    },
    startWaiting: {
      needs: 'replace',
      acts: [
        moves(
          'a member waits with a new Raft directory',
          'aside',
          'waits',
          (world, size) => world.armed && world.waits < waitsFor(world, size) - 1,
        ),
      ],
      done: (world, size) => when(world.waits === waitsFor(world, size) - 1),
    },
    goOver: {
      needs: 'replace',
      acts: [
        moves('the dead-man of a member that is not needed is ended', 'aside', 'out', ({ armed }) => armed),
        changes(
          'it is decided for the new list',
          (world, size) =>
            world.decision === 'open' &&
            world.first === 'aside' &&
            world.waits === waitsFor(world, size) - 1 &&
            world.waits + world.out === others(world, size),
          () => ({ decision: 'committed' }),
        ),
        goesOver,
      ],
      done: (world) => when(isOver(world)),
    },
    settle: {
      needs: 'replace',
      acts: [
        changes(
          'it is decided for the old list',
          ({ decision }) => decision === 'open',
          () => ({ decision: 'returned' }),
        ),
        ...(['down', 'aside', 'out'] as const).map((from) =>
          moves('a member starts again as it was', from, 'back', (world) => !isOver(world)),
        ),
        changes(
          'node-1 starts again as it was',
          ({ decision, first }) => decision === 'returned' && first !== 'runs',
          () => ({ first: 'runs' }),
        ),
        moves(
          'a member that waited gets its old Raft directory back',
          'waits',
          'behind',
          (world, size) =>
            world.decision === 'returned' &&
            world.behind === 0 &&
            runsOld(world, size) + world.waits === others(world, size) + 1,
        ),
        changes('the dead-man switches are ended', isAsItWas, () => ({
          armed: false,
          read: false,
          staged: false,
        })),
      ],
      done: (world, size) =>
        isOver(world) ? [{ isOver: true }] : when(isAsItWas(world, size) && !world.armed, { isOver: false }),
    },
    seeNew: {
      needs: 'replace',
      acts: [
        goesOver,
        moves(
          'a member that was not needed starts with the new list',
          'out',
          'waits',
          (world) => isOver(world) && world.first === 'new',
        ),
      ],
      done: (world, size) => when(isOver(world) && newOnesLead(world, size)),
    },
    joinRest: {
      needs: 'replace',
      acts: [changes('the others join', isOver, () => ({ joined: true }))],
      done: ({ joined }) => when(joined),
    },
    tidy: {
      needs: 'replace',
      acts: [
        changes(
          'the claim of the run ends',
          ({ joined }) => joined,
          () => ({ claim: null, armed: false }),
        ),
      ],
      done: (world, scene) => when(!isOwn(world, scene)),
    },
    takeAway: {
      needs: null,
      acts: [changes('the prepared files are removed', isAsItWas, () => ({ staged: false, claim: null }))],
      done: (world, scene) => when(!isOwn(world, scene)),
    },
  },
  actors: actorsBesideReplace,
  granted: { refusesOld: true, wholeJournal: true },
  start: {
    by: 0,
    claim: null,
    staged: false,
    armed: false,
    decision: 'none',
    first: 'runs',
    down: 0,
    aside: 0,
    out: 0,
    waits: 0,
    back: 0,
    behind: 0,
    read: false,
    joined: false,
  },
  laws,
  intake: { heldIn: ['stopMembers'] },
  goal: 'replaced',
  owes: {
    says: 'it is decided for the new list, and no way leads to the members of the runbook',
    goal: ({ world, pilot: { view } }) => isOver(world) && !view.final,
  },
  produces: (world, size) => oldOnesLead(world, size) || newOnesLead(world, size),
  nextAttempt: (world) => world,
  remembers: ({ returnCause }) => [returnCause === 'operator'],
  reaches: {
    replace: ({ path }) => /^(switch|cluster)\.|^halfway$/.test(path),
  },
}

/** The same for a cluster that gets larger or smaller. */
export const replaceBy = (by: Replaced['by']): Subject<Replaced> => ({
  ...replace,
  start: { ...replace.start, by },
})
