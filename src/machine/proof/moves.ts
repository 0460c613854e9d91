import { toldTo } from './events.ts'
import type { Changes, Hosts, Step, WorldId } from './hosts.ts'
import { type Label, labelOf, type Second, saidOf } from './move.ts'
import type { EngineState, Pilots } from './pilot.ts'
import type { Subject } from './subject.ts'
import type { Run } from './world.ts'

/** Who acts beside the run: hosts and dead-man switches, or a second operator with another run. */
export type Beside = 'hosts' | 'otherRun'

/** The run and a possible second one. Each pair exists once in a search. */
export interface Runs {
  readonly id: number
  readonly pilot: EngineState
  readonly second: Second | null
  /** Those of the two that are at work; null until a moment of the pair is examined. */
  active: readonly Active[] | null
}

/** What one run of a pair can do, whatever the hosts are like. */
interface Active {
  readonly pilot: EngineState
  readonly run: Run
  readonly step: Step | null
  /** The pair in which this run has moved on. */
  readonly put: (to: EngineState) => Runs
  /** Its reactions where its step may end well, and where the step must fail; computed when first needed. */
  readonly reactions: (readonly Reaction[] | undefined)[]
}

interface Reaction {
  readonly label: Label
  readonly to: Runs
  readonly isNextAttempt: boolean
}

/** Takes one move: its label, its target, and the run that changes the world, if one does. */
export type Visit = (label: Label, runs: Runs, world: WorldId, by: EngineState | null) => void

const copies = labelOf('another workstation has the journal up to here', false)
const takesOver = labelOf('the other workstation takes the run over, with the journal it has', false)

function visitChanges(
  { labels, from }: Changes,
  runs: Runs,
  world: WorldId,
  by: EngineState | null,
  visit: Visit,
) {
  const changes = from(world)
  for (let i = 0; i < changes.length; i += 2)
    visit(labels[changes[i] as number] as Label, runs, changes[i + 1] as WorldId, by)
}

/** Every possible next event for the run, a possible second one, and the hosts. */
export class Moves<W> {
  readonly #subject: Subject<W>
  readonly #pilots: Pilots
  readonly #hosts: Hosts<W>
  readonly #beside: Beside
  readonly #runs = new Map<number, Runs>()

  constructor(subject: Subject<W>, pilots: Pilots, hosts: Hosts<W>, beside: Beside) {
    this.#subject = subject
    this.#pilots = pilots
    this.#hosts = hosts
    this.#beside = beside
  }

  start(): Runs {
    const pilot = this.#pilots.begin()
    return this.#pair(pilot, this.#beside === 'otherRun' ? { kind: 'awake', pilot, run: 'other' } : null)
  }

  from(runs: Runs, world: WorldId, visit: Visit): void {
    runs.active ??= this.#activeIn(runs)
    this.#ofRun(runs.active[0] as Active, runs, world, visit)
    if (this.#beside === 'hosts') visitChanges(this.#hosts.actors, runs, world, null, visit)
    if (runs.active.length > 1) this.#ofRun(runs.active[1] as Active, runs, world, visit)
    if (this.#beside === 'hosts') this.#ofTakeover(runs, world, visit)
  }

  #pair(pilot: EngineState, second: Second | null): Runs {
    const beside =
      second === null
        ? 0
        : 1 + second.pilot.id * 4 + (second.kind === 'copy' ? 0 : second.run === 'this' ? 1 : 2)
    const key = beside * 65_536 + pilot.id
    if (!this.#runs.has(key)) this.#runs.set(key, { id: this.#runs.size, pilot, second, active: null })
    return this.#runs.get(key) as Runs
  }

  #activeIn({ pilot, second }: Runs): Active[] {
    const active = (one: EngineState, run: Run, put: Active['put']): Active => {
      const step = one.view.work === null ? null : this.#hosts.step(one.view.work, run)
      return { pilot: one, run, step, put, reactions: [undefined, undefined] }
    }
    const first = active(pilot, 'this', (to) => this.#pair(to, second))
    if (second?.kind !== 'awake') return [first]
    return [first, active(second.pilot, second.run, (to) => this.#pair(pilot, { ...second, pilot: to }))]
  }

  /** The moves of one run: a change on the hosts, the end of its step, or another event. */
  #ofRun(active: Active, runs: Runs, world: WorldId, visit: Visit): void {
    const { pilot, step, put, reactions } = active
    if (step !== null) {
      visitChanges(step, runs, world, pilot, visit)
      for (const { name, event, label } of step.ends(world)) {
        const to = this.#pilots.move(pilot, name, event)
        if (to !== pilot) visit(label, put(to), world, null)
      }
    }
    const mustFail = step?.mustFail(world) === true ? 1 : 0
    reactions[mustFail] ??= this.#reactionsOf(active, mustFail === 1)
    for (const { label, to, isNextAttempt } of reactions[mustFail])
      visit(label, to, isNextAttempt ? this.#hosts.nextAttempt(world) : world, null)
  }

  /** The events that change the run, besides the ends of its step. */
  #reactionsOf({ pilot, run, put }: Active, mustFail: boolean): Reaction[] {
    const reactions: Reaction[] = []
    for (const { name, event, label } of toldTo(pilot)) {
      const fair = label.fair || (mustFail && name === `failed ${pilot.view.work}`)
      // A second run has no influence on lost parts.
      if (this.#beside === 'otherRun' && (!fair || name === 'UNSEEN')) continue
      const to = this.#pilots.move(pilot, name, event)
      if (to === pilot) continue
      const told = labelOf(saidOf(run, label.says), fair, label.where)
      reactions.push({ label: told, to: put(to), isNextAttempt: name === 'NEXT_ATTEMPT' })
    }
    return reactions
  }

  /** Another workstation has the present or an older journal and continues from it. */
  #ofTakeover({ pilot, second }: Runs, world: WorldId, visit: Visit): void {
    const { refusesOld, wholeJournal } = this.#subject.granted
    if (second === null && !(refusesOld && wholeJournal))
      visit(copies, this.#pair(pilot, { kind: 'copy', pilot }), world, null)
    // With the whole journal and nobody else at work, a takeover is an ordinary resume.
    if (second?.kind !== 'copy' || (wholeJournal && second.pilot !== pilot)) return
    const resumed = this.#pilots.move(second.pilot, 'RESUME', { type: 'RESUME', windowOverran: false })
    const old: Second | null = refusesOld ? null : { kind: 'awake', pilot, run: 'this' }
    visit(takesOver, this.#pair(resumed, old), world, null)
  }
}
