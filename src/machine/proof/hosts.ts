import type { Act, Effect } from './effect.ts'
import { ended, type NamedEvent } from './events.ts'
import { type Label, labelOf, saidOf } from './move.ts'
import type { Subject } from './subject.ts'
import type { Run, Size } from './world.ts'

/** The number of a world in its search. */
export type WorldId = number

/** The changes that are possible in one world, each as two numbers: the index of its label, and its result. */
export interface Changes {
  readonly labels: readonly Label[]
  readonly from: (id: WorldId) => readonly number[]
}

/** What a step can do in each world. */
export interface Step extends Changes {
  readonly ends: (id: WorldId) => readonly NamedEvent[]
  readonly mustFail: (id: WorldId) => boolean
}

/** Computes the value for each id once. */
function memoById<T>(compute: (id: number) => T): (id: number) => T {
  const values: (T | undefined)[] = []
  return (id) => {
    // Without holes V8 keeps the array flat.
    while (values.length <= id) values.push(undefined)
    values[id] ??= compute(id)
    return values[id]
  }
}

const none = [] as const

/** The worlds of one search and the changes between them. Many moments share a world, so each is computed once. */
export class Hosts<W> {
  readonly worlds: W[] = []
  /** The changes by hosts, dead-man switches and people at the hosts. */
  readonly actors: Changes
  /** True when automatic events can lead from the world to a producing node. */
  readonly recovers: (id: WorldId) => boolean
  readonly nextAttempt: (id: WorldId) => WorldId
  readonly #ids = new Map<string, WorldId>()
  readonly #codes = new Map<unknown, number>()
  readonly #subject: Subject<W>
  readonly #size: Size
  readonly #steps = new Map<string, Step>()

  constructor(subject: Subject<W>, size: Size) {
    this.#subject = subject
    this.#size = size
    const acts = subject.actors.flatMap((actor) => actor.acts)
    const labels = acts.map(({ says, sure }) => labelOf(says, sure === true))
    this.actors = { labels, from: this.#changes(acts, 'this') }
    this.nextAttempt = memoById((id) => this.idOf(subject.nextAttempt(this.worlds[id] as W)))
    this.recovers = memoById((id) => this.#leadsToBlocks(id, acts))
  }

  /** A world is a flat JSON object, and a change keeps the order of its fields. */
  idOf(world: W): WorldId {
    const codes = Object.values(world as object)
    for (let i = 0; i < codes.length; i++) codes[i] = this.#codeOf(codes[i])
    const key = String.fromCharCode(...codes)
    const known = this.#ids.get(key)
    if (known !== undefined) return known
    this.#ids.set(key, this.worlds.length)
    // Parsed objects all have one shape in V8, unlike spread ones; the laws read their fields millions of times.
    return this.worlds.push(JSON.parse(JSON.stringify(world)) as W) - 1
  }

  /** Null when the subject states no effect of the step. */
  step(name: string, run: Run): Step | null {
    const effect = this.#subject.effects[name]
    if (effect === undefined) return null
    const step = this.#steps.get(`${run} ${name}`) ?? this.#stepOf(name, effect, run)
    this.#steps.set(`${run} ${name}`, step)
    return step
  }

  #stepOf(name: string, { acts, needs, done, fails, ends }: Effect<W>, run: Run): Step {
    const scene = { ...this.#size, run }
    const byOutputs = new Map<string, readonly NamedEvent[]>()
    return {
      labels: acts.map(({ says }) => labelOf(saidOf(run, says), true, undefined, needs)),
      from: this.#changes(acts, run),
      ends: memoById((id) => {
        const outputs = done(this.worlds[id] as W, scene)
        if (outputs === null) return none
        const key = JSON.stringify(outputs)
        const told = byOutputs.get(key) ?? outputs.map((output) => ended(run, name, output, ends))
        byOutputs.set(key, told)
        return told
      }),
      mustFail: (id) => fails?.(this.worlds[id] as W) === true,
    }
  }

  #changes(acts: readonly Act<W>[], run: Run): Changes['from'] {
    const scene = { ...this.#size, run }
    return memoById((id) => {
      const changes: number[] = []
      for (let index = 0; index < acts.length; index++)
        for (const next of (acts[index] as Act<W>).to(this.worlds[id] as W, scene))
          changes.push(index, this.idOf(next))
      return changes.length === 0 ? none : changes.slice()
    })
  }

  #leadsToBlocks(from: WorldId, acts: readonly Act<W>[]): boolean {
    const seen = new Set([from])
    // A Set's iteration includes entries that are added meanwhile.
    for (const id of seen) {
      if (this.#subject.produces(this.worlds[id] as W, this.#size)) return true
      const changes = this.actors.from(id)
      for (let i = 0; i < changes.length; i += 2)
        if (acts[changes[i] as number]?.byItself === true) seen.add(changes[i + 1] as WorldId)
    }
    return false
  }

  #codeOf(value: unknown): number {
    if (typeof value === 'boolean') return value ? 1 : 0
    const code = this.#codes.get(value)
    if (code !== undefined) return code
    return this.#codes.set(value, this.#codes.size + 2).size + 1
  }
}
