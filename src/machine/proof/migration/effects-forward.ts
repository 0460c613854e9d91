import { act, type Effect, type Effects, given, inspects, type Scene, when } from '../effect.ts'
import { after, mayRunRaft, type Run, type World, waits } from '../world.ts'

const peersRest = ({ lingering, warm, durable, kept }: World) => lingering + warm + durable + kept === 0
const ours = (world: World, { run }: Scene) => world.claim === run
const fenced = ({ asserts, permit, key }: World) => asserts && !permit && !key

/** The evidence for an approval, with one digest for each gate; the search also tries changed evidence. */
export const collectsEvidence = (gate: string, holds: (world: World, scene: Scene) => boolean): Effect =>
  inspects((world, scene) => when(holds(world, scene), { digest: `evidence of ${gate}` }))

/** Everything that a round before the decision measures. */
const measured = (world: World, { quorum }: Scene) =>
  fenced(world) &&
  world.storeLocked &&
  world.process === 'none' &&
  world.warm + world.durable === quorum - 1 &&
  world.lingering === 0

const readsDecision: Effect['done'] = (world, { run }) =>
  when(speaksOf(world, run), { decision: world.decision })

const speaksOf = (world: World, run: Run) => world.decisionOf === run && !world.stale

/** A return in this attempt is final, because the dead-man may still be at work. */
const mayOpen = (world: World, run: Run) =>
  world.decision === 'absent' || (world.decision === 'returned' && !speaksOf(world, run))

/** From the first inspection to the end of the migration. */
export const forward = {
  check: inspects((world, { run }) =>
    when(
      (world.claim ?? run) === run &&
        world.process === 'single' &&
        !(world.decision === 'committed' && world.decisionOf !== run),
    ),
  ),
  preparePeers: {
    needs: null,
    acts: [
      act('the run claims node-1', (world, { run }) =>
        given(world.claim === null, () => after(world, { claim: run })),
      ),
      act('node-1 gets the permit for single mode, and then the drop-in that asks for it', (world, scene) =>
        given(ours(world, scene) && (!world.asserts || !world.permit), () =>
          after(world, { asserts: true, permit: true }),
        ),
      ),
    ],
    done: (world, scene) => when(ours(world, scene) && world.asserts),
  },
  copySigner: inspects(),
  seedData: {
    needs: null,
    acts: [
      act('a peer at rest loses a Raft permit that was left over', (world) =>
        given(world.lingering > 0, () => after(world, { lingering: world.lingering - 1 })),
      ),
      act('a peer at rest loses a dead-man switch that was left over', (world) =>
        given(world.kept > 0, () => after(world, { kept: world.kept - 1 })),
      ),
    ],
    done: (world) => when(peersRest(world)),
  },
  smoke: inspects(),
  weighCutover: collectsEvidence('cutover', (world) => world.process === 'single'),
  arm: {
    needs: 'cutover',
    acts: [
      act('the decision file on node-1 goes to "open"', (world, { run }) =>
        given(mayOpen(world, run), () => after(world, { decision: 'open', decisionOf: run, stale: false })),
      ),
      act('the dead-man of node-1 is armed', (world, { run }) =>
        given(world.decision === 'open' && speaksOf(world, run) && !world.armed, () =>
          after(world, { armed: true }),
        ),
      ),
      act('the dead-man switches of the peers are armed', (world, { run }) =>
        given(world.decision === 'open' && speaksOf(world, run) && !world.peersArmed, () =>
          after(world, { peersArmed: true }),
        ),
      ),
    ],
    done: (world, { run }) =>
      when(world.decision === 'open' && speaksOf(world, run) && world.armed && world.peersArmed),
  },
  fence: {
    needs: 'cutover',
    acts: [
      act('the permit of node-1 is taken: its unit cannot start again as a single sequencer', (world) =>
        given(waits(world) && world.asserts && world.permit, () => after(world, { permit: false })),
      ),
      act('the key of node-1 is set aside: nothing that is started there signs', (world) =>
        given(waits(world) && !world.permit && world.key, () => after(world, { key: false })),
      ),
    ],
    done: (world) => when(fenced(world) && world.process === 'single'),
  },
  stopSource: {
    needs: 'cutover',
    acts: [
      act('node-1 is stopped', (world) =>
        given(waits(world) && world.process === 'single', () => after(world, { process: 'none' })),
      ),
      act('evha takes the store lock of node-1', (world) =>
        given(waits(world) && world.process === 'none' && !world.storeLocked, () =>
          after(world, { storeLocked: true }),
        ),
      ),
    ],
    done: (world) => when(world.process === 'none' && world.storeLocked),
  },
  finalSync: {
    needs: 'cutover',
    acts: [
      act('the last pass copies what changed', (world) =>
        given(world.process === 'none', () => after(world, { synced: true })),
      ),
    ],
    done: (world) => when(world.synced),
  },
  proveEqual: {
    needs: 'cutover',
    acts: [
      act(
        'the content of the stores is compared and is equal, and a start of the fenced unit is refused',
        (world) =>
          given(fenced(world) && world.process === 'none' && world.synced, () =>
            after(world, { proved: true }),
          ),
      ),
    ],
    done: (world) => when(world.proved),
  },
  warmPeers: {
    needs: 'cutover',
    acts: [
      act('one peer starts in Raft mode, with a permit that a reboot takes', (world, { nodes, quorum }) => [
        ...given(world.warm < quorum - 1 && mayRunRaft(world) < nodes - 1, () =>
          after(world, { warm: world.warm + 1 }),
        ),
      ]),
    ],
    done: (world, { quorum }) => when(world.warm === quorum - 1),
  },
  // Right after the warm start the gate shows what was seen until then; the decision measures everything again.
  weighCommit: collectsEvidence('commit', () => true),
  decide: {
    needs: 'commit',
    acts: [
      act('the dead-man switches of the peers are disarmed for good', (world) =>
        given(world.peersArmed, () => after(world, { peersArmed: false })),
      ),
      act('a peer that waits gets a durable Raft permit: it comes back after a reboot', (world) =>
        given(world.warm > 0 && !world.peersArmed, () => oneMoreMember(world)[0] as World),
      ),
      act(
        'everything is measured once more, and the decision file goes from "open" to "committed"',
        (world, scene) =>
          given(
            measured(world, scene) &&
              !world.peersArmed &&
              world.warm === 0 &&
              world.decision === 'open' &&
              speaksOf(world, scene.run),
            () => after(world, { decision: 'committed', committed: true }),
          ),
      ),
    ],
    done: readsDecision,
  },
  readDecision: inspects(readsDecision),
  startQuorum: {
    needs: null,
    acts: [
      act('one more peer gets a durable Raft permit and starts', (world, { quorum }) =>
        world.durable < quorum ? oneMoreMember(world) : [],
      ),
    ],
    // When no peer can be started, the step waits for the source, which joins through its dead-man.
    done: ({ durable, process }, { quorum }) => when(durable + (process === 'member' ? 1 : 0) >= quorum),
  },
  startRest: {
    needs: null,
    acts: [
      act('one more peer gets a durable Raft permit and starts', (world, { nodes }) =>
        world.durable < nodes - 1 ? oneMoreMember(world) : [],
      ),
      act('the dead-man of node-1 is ended', (world) =>
        given(world.armed, () => after(world, { armed: false, returning: false, joining: false })),
      ),
      act('unit and config of a member are swapped in on node-1', (world) =>
        given(world.unit === 'single', () => after(world, { unit: 'member' })),
      ),
      act('the key of node-1 is put back', (world) =>
        given(world.unit === 'member' && !world.key, () => after(world, { key: true })),
      ),
      act('the store lock of node-1 is released', (world) =>
        given(world.unit === 'member' && world.storeLocked, () => after(world, { storeLocked: false })),
      ),
      act('node-1 gets its Raft permit and starts as a member', (world) =>
        given(world.unit === 'member' && world.key && !world.storeLocked && world.process === 'none', () =>
          after(world, { memberPermit: true, process: 'member' }),
        ),
      ),
    ],
    done: allIn,
  },
  verifyElection: inspects(allIn),
  soak: inspects(allIn),
  weighFinish: collectsEvidence('finish', () => true),
  finish: {
    needs: 'finish',
    acts: [
      act('node-1 is no longer claimed', (world, scene) =>
        given(ours(world, scene), () => after(world, { claim: null })),
      ),
    ],
    done: (world) => when(world.claim === null),
  },
} as const satisfies Partial<Effects>

/** A peer becomes a member for good, whatever it was before: resting, left over, warm, or stopped by a rollback. */
export function oneMoreMember(world: World): readonly World[] {
  const { warm, lingering, durable, kept } = world
  if (kept > 0) return [after(world, { kept: kept - 1, durable: durable + 1 })]
  if (warm > 0) return [after(world, { warm: warm - 1, durable: durable + 1 })]
  if (lingering > 0) return [after(world, { lingering: lingering - 1, durable: durable + 1 })]
  return [after(world, { durable: durable + 1 })]
}

function allIn(world: World, { nodes }: Scene): readonly unknown[] | null {
  return when(world.durable === nodes - 1 && world.process === 'member')
}
