import { steps } from '../../src/steps/migrate/steps.ts'
import { discard, installDisks } from './disk.ts'
import { type Fault, Faults, type LoggedPoint } from './faults.ts'
import { finalState, judgeEnd } from './judge-end.ts'
import { Operator } from './operator.ts'
import { Random } from './random.ts'
import { Sim } from './sim.ts'
import { workstation } from './simulate.ts'

/** The host that reboots at the moment when the workstation is lost. */
export const reboots = ['nobody', 'node-1', 'node-2', 'node-3'] as const
export type Reboots = (typeof reboots)[number]

/** The result of a migration whose workstation was lost for good; nobody typed a command after that. */
export interface Lost {
  /** The longest time without a block after the loss, in ms; the end of the watch counts as a block. */
  readonly stoodMs: number
  readonly committed: boolean
  readonly broken: readonly string[]
  readonly story: readonly string[]
  /** The points of a migration without faults. */
  readonly log: readonly LoggedPoint[]
}

export interface LostScene {
  readonly nodes: number
  /** Where the workstation is lost; without it the migration runs to its end. */
  readonly at?: Pick<LoggedPoint, 'state' | 'nth'>
  readonly reboots?: Reboots
  /** True when every gate is approved; false when the commit is declined, and the run returns to the old sequencer. */
  readonly commits?: boolean
  /** The new cluster is rolled back, and the workstation is lost during that. */
  readonly rollsBack?: boolean
  /** The workstation comes back later, and finishes the rollback. */
  readonly goesOn?: boolean
  readonly prepare?: (sim: Sim) => void
}

/** How long to watch who produces. */
const watchedMs = 90_000

/** A migration whose workstation disappears at one moment. */
export async function lose({
  nodes,
  at,
  reboots: who = 'nobody',
  commits = true,
  rollsBack = false,
  goesOn = false,
  prepare,
}: LostScene): Promise<Lost> {
  installDisks()
  const sim = new Sim(1, nodes)
  prepare?.(sim)
  const planned: Fault[] = at === undefined ? [] : [{ state: at.state, nth: at.nth, kind: 'kill after it' }]
  const faults = new Faults(sim, new Random(1), planned)
  faults.log = []
  const laptop = workstation(sim, 'laptop')
  const operator = new Operator(sim, faults, steps)
  let stoodMs = 0
  const work = async (): Promise<void> => {
    await sim.timeline.wait(2_500)
    const gates = rollsBack ? (['cutover', 'rollback'] as const) : (['cutover', 'finish'] as const)
    const wish = {
      confirms: commits ? [...gates, 'commit' as const] : gates,
      answers: rollsBack ? 'later' : 'declined',
      answersAfterMs: 100,
    } as const
    let came = await operator.type('migrate', laptop, wish)
    if (rollsBack && came.kind !== 'killed') came = await operator.type('rollback', laptop, wish)
    if (came.kind !== 'killed') return
    const lostMs = sim.timeline.now
    const host = sim.hosts.find(({ name }) => name === who)
    if (host !== undefined) sim.reboot(host)
    await sim.timeline.wait(watchedMs)
    stoodMs = longestWithout(sim, lostMs)
    if (!goesOn) return
    for (let turn = 0; turn < 4 && finalState(sim, laptop).path !== 'rolledBack'; turn++)
      await operator.type(turn === 0 ? 'resume' : 'rollback', laptop, wish)
  }
  await toItsEnd(sim, work())
  if (goesOn) {
    await judgeEnd(sim, laptop)
    if (finalState(sim, laptop).path !== 'rolledBack')
      sim.judge.say(`the rollback ends in ${finalState(sim, laptop).path}`)
  }
  const decision = sim.source.files.read(`${sim.source.spec.paths.evha}/decision`)
  operator.leave()
  discard(laptop.disk)
  const twice = sim.chain.signedTwice().map((height) => `height ${height} is signed twice`)
  return {
    stoodMs,
    committed: decision?.startsWith('committed') === true,
    broken: [...sim.judge.broken, ...twice],
    story: sim.story,
    log: faults.log,
  }
}

export function longestWithout({ chain, timeline }: Sim, sinceMs: number): number {
  const times = [...chain.signed.values()].flatMap((blocks) => blocks.map(({ atMs }) => atMs))
  const after = [sinceMs, ...times.filter((atMs) => atMs > sinceMs).sort((a, b) => a - b), timeline.now]
  return Math.max(...after.slice(1).map((atMs, i) => atMs - (after[i] ?? 0)))
}

/** Lets simulated time pass until the work is done. */
export async function toItsEnd({ timeline }: Sim, work: Promise<void>): Promise<void> {
  let isOver = false
  let failed: unknown = null
  work
    .catch((thrown: unknown) => {
      failed = thrown
    })
    .finally(() => {
      isOver = true
    })
  await timeline.until(() => isOver, 30 * 60_000)
  if (failed !== null) throw failed
}
