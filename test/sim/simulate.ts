import type { MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { Disk, discard, installDisks } from './disk.ts'
import type { Workstation } from './evha.ts'
import { chosen, type Fault, type FaultKind, Faults, type LoggedPoint, type WorldKind } from './faults.ts'
import type { SimHost } from './host.ts'
import { finalState, judgeEnd } from './judge-end.ts'
import { asked, fewMembers, isOnBareHosts, laterIn, shrinks } from './later.ts'
import { Operator } from './operator.ts'
import { Random } from './random.ts'
import { type Choice, type Goal, Session } from './session.ts'
import { runbookOf, Sim } from './sim.ts'

/** The result of a simulated run. */
export interface Simulated {
  readonly seed: number
  readonly nodes: number
  /** The last state of the run. */
  readonly state: string
  readonly faults: readonly Fault[]
  readonly commands: number
  /** True when the run asked for a person. */
  readonly human: boolean
  /** The possible points for a fault, by state. */
  readonly points: ReadonlyMap<string, number>
  /** The violations. */
  readonly broken: readonly string[]
  /** The points of a quiet run, in order. */
  readonly log: readonly LoggedPoint[]
  readonly story: readonly string[]
}

/** The settings of a run. The seed decides everything else. */
export interface Scene {
  readonly seed: number
  readonly nodes?: number
  readonly faults?: readonly Fault[]
  readonly goal?: Goal
  /** The possible faults; by default all that are not withheld. */
  readonly kinds?: readonly FaultKind[]
  /** The only event whenever the operator thinks. */
  readonly whileThinking?: WorldKind
  /** The run continues on another workstation after the first command, without any knowledge of it there. */
  readonly elsewhere?: boolean
  /** The operator's choice when a rollback cannot see everything. */
  readonly choice?: Choice
  /** Only the given faults happen, and the points are logged. */
  readonly quiet?: boolean
  /** Steps without one of their guards. */
  readonly steps?: MigrationSteps
  /** Prepares the world before the run, for example with a planted bug. */
  readonly prepare?: (sim: Sim) => void
}

const limitMs = 60 * 60_000

/** The states of a migration and its returns with all commands, and the number of points in each. */
export const statesStruck: readonly (readonly [state: string, points: number, weight: number])[] = [
  ['check', 260, 2],
  ['preparePeers', 200, 3],
  ['copySigner', 30, 2],
  ['seedData', 50, 2],
  ['smoke', 130, 3],
  ['gate.cutover', 4, 2],
  ['window.arm', 16, 5],
  ['window.fence', 16, 7],
  ['window.stop', 22, 10],
  ['window.sync', 26, 7],
  ['window.prove', 16, 7],
  ['window.warm', 40, 9],
  ['gate.commit', 30, 6],
  ['commit.decide', 26, 10],
  ['commit.settle', 4, 3],
  ['commit.start', 60, 9],
  ['commit.rest', 60, 6],
  ['verifyElection', 20, 4],
  ['soak', 12, 3],
  ['finish', 24, 3],
  ['abort.copies', 8, 3],
  ['abort.permits', 16, 4],
  ['abort.raft', 20, 4],
  ['abort.disarm', 4, 3],
  ['abort.decide', 6, 4],
  ['abort.configs', 4, 2],
  ['abort.unfence', 6, 4],
  ['abort.start', 12, 4],
  ['abort.block', 2, 2],
  ['abort.tidy', 40, 2],
  ['rollback.stop', 30, 3],
  ['rollback.forbid', 40, 4],
  ['rollback.rank', 30, 3],
  ['rollback.restore', 30, 3],
  ['rollback.raftDirs', 20, 2],
  ['rollback.start', 30, 4],
  ['rollback.block', 4, 2],
]

/** The operator's last runbook. */
const runbookFor = ({ runbook }: Sim, goal: Goal) => (goal === shrinks ? runbookOf(fewMembers) : runbook)

export function workstation(sim: Sim, name: string, goal: Goal = 'migrate'): Workstation {
  const disk = new Disk()
  disk.write('/runbook.yaml', runbookFor(sim, goal).text)
  return { name, disk, cutFrom: new Set(), clockOffsetMs: 0, diskFull: false }
}

/** Makes the cluster for a later command, without faults. */
export async function migrated(sim: Sim, at: Workstation, goal: Goal): Promise<void> {
  const first = goal === 'replace' ? runbookOf(fewMembers) : sim.runbook
  const then = runbookFor(sim, goal)
  at.disk.write('/runbook.yaml', first.text)
  sim.quorum = first.quorum
  const operator = new Operator(sim, new Faults(sim, new Random(1), []))
  await sim.timeline.wait(2_500)
  const wish = { confirms: ['cutover', 'commit', 'finish'], answers: 'later', answersAfterMs: 0 } as const
  await operator.type('migrate', at, wish)
  operator.leave()
  at.disk.write('/runbook.yaml', then.text)
  sim.quorum = then.quorum
  if (goal === shrinks) for (const host of sim.hosts.slice(fewMembers)) leave(host)
}

/** Stops a member that will leave, for good. */
function leave({ systemd, spec }: SimHost): void {
  const service = systemd.service(spec.unit)
  systemd.disable(spec.unit)
  if (service !== null) systemd.stop(service)
}

/** Removes the disk of the member that will be repaired. */
export function loseDisk(sim: Sim): void {
  const host = sim.hosts.find(({ name }) => name === asked.repair.node) as Sim['source']
  const { files, spec, systemd } = host
  const service = systemd.service(spec.unit)
  if (service !== null) {
    systemd.stop(service)
    systemd.kill(service)
  }
  for (const dir of [`${spec.home}/data`, spec.raftDir]) files.remove(dir)
  sim.tell(`${host.name} has lost its store and its Raft directory`)
}

export async function simulate(scene: Scene): Promise<Simulated> {
  installDisks()
  const random = new Random(scene.seed)
  const nodes = scene.nodes ?? random.pick([3, 3, 3, 3, 3, 3, 5, 5, 5, 7])
  const goal =
    scene.goal ??
    random.pick<Goal>([
      'migrate',
      'migrate',
      'migrate',
      'migrate and stay',
      'answer at the terminal',
      'abort',
      'roll back',
      'roll back',
      'two terminals',
    ])
  const sim = new Sim(random.between(1, 2 ** 30), nodes, isOnBareHosts(goal))
  // Not a random number, because another draw would change all later ones.
  sim.logsIntoFiles = scene.seed % 4 === 3
  scene.prepare?.(sim)
  const planned = scene.faults ?? chosen(random, statesStruck, scene.kinds)
  const faults = new Faults(sim, random.fork(), planned)
  sim.tell(`seed ${scene.seed}: ${nodes} nodes, the operator wants to ${goal}`)
  const laptop = workstation(sim, 'laptop', goal)
  const desk = scene.elsewhere === true ? workstation(sim, 'desk', goal) : null
  sim.unreached = laptop.cutFrom
  const operator = new Operator(sim, faults, scene.steps)
  if (scene.quiet === true) faults.log = []
  const session = new Session({
    sim,
    operator,
    faults,
    laptop,
    ...(desk === null ? {} : { desk }),
    goal,
    random: random.fork(),
    quiet: scene.quiet ?? false,
    ...(scene.choice === undefined ? {} : { choice: scene.choice }),
    ...(scene.whileThinking === undefined ? {} : { whileThinking: scene.whileThinking }),
  })
  let over = false
  let failed: unknown
  const before =
    laterIn(goal) !== null && !isOnBareHosts(goal) ? migrated(sim, laptop, goal) : Promise.resolve()
  before
    .then(() => (goal === 'repair' ? loseDisk(sim) : undefined))
    .then(() => session.work())
    .then(
      () => {
        over = true
      },
      (thrown: unknown) => {
        failed = thrown
        over = true
      },
    )
  try {
    await sim.timeline.until(() => over || sim.judge.broken.length > 0, limitMs)
    if (failed !== undefined) throw failed
    if (sim.judge.broken.length === 0) await judgeEnd(sim, session.at)
  } catch (thrown) {
    sim.judge.say(
      `the simulation itself fails: ${thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown)}`,
    )
  }
  const state = finalState(sim, session.at).path
  operator.leave()
  for (const one of [laptop, desk]) if (one !== null) discard(one.disk)
  return {
    seed: scene.seed,
    nodes,
    state,
    faults: faults.struck,
    commands: session.commands,
    human: session.human,
    points: faults.passed,
    broken: sim.judge.broken,
    log: faults.log ?? [],
    story: sim.story,
  }
}
