import { Hosts, type WorldId } from './hosts.ts'
import { Moments } from './moments.ts'
import type { Label } from './move.ts'
import { type Beside, Moves, type Runs, type Visit } from './moves.ts'
import type { EngineState, Pilots } from './pilot.ts'
import type { Subject } from './subject.ts'
import type { Size } from './world.ts'

/** A broken law, and the shortest way to it. */
export interface Broken {
  readonly law: string
  readonly says: string
  /** The state of the run at the violation. */
  readonly state: string
  /** One sentence for each event, from the first inspection of the hosts. */
  readonly path: readonly string[]
}

export interface Searched<W> {
  readonly moments: Moments<W>
  /** How many of the moments, from the first one on, need no answer from a human. */
  readonly unasked: number
  /** How many moves were examined. */
  readonly moves: number
  readonly worlds: number
  readonly hosts: Hosts<W>
  readonly broken: readonly Broken[]
}

/** No search of evha comes near this; one that does has an error. */
const momentsMax = 2_000_000

/** Contradicting evidence, a height signed twice, or a rollback that cannot see everything. */
const asksHuman = ({ view }: EngineState) => view.tags.has('unsafe') || view.gate === 'unseen'

/**
 * Searches everything that can happen, breadth first, so that the first way to a moment is the shortest. It stops after
 * the first moment from which a move breaks a law.
 */
export function search<W>(subject: Subject<W>, pilots: Pilots, size: Size, beside: Beside): Searched<W> {
  const hosts = new Hosts(subject, size)
  const moves = new Moves(subject, pilots, hosts, beside)
  const moments = new Moments(hosts.worlds)
  const broken = new Map<string, Broken>()
  /** Moves that need a human; they are followed only after everything that happens without them. */
  const asking: { at: number; label: Label; runs: Runs; world: WorldId; by: EngineState | null }[] = []
  let isAsked = false
  let examined = 0
  let at = moments.reach(moves.start(), hosts.idOf(subject.start), -1, '')
  let from = moments.at(at)
  // The laws keep no move, so one object serves for all of them.
  const move = { to: { ...from }, by: null as EngineState | null, needs: null as string | null }

  const follow: Visit = (label, runs, world, by) => {
    if (!isAsked && runs.pilot !== from.pilot && asksHuman(runs.pilot)) {
      asking.push({ at, label, runs, world, by })
      return
    }
    examined += 1
    move.to.pilot = runs.pilot
    move.to.world = hosts.worlds[world] as W
    move.by = by
    move.needs = label.needs
    for (const law of subject.laws) {
      if (!law.breaks(from, move, size)) continue
      const path = [...moments.pathTo(at), label.says]
      if (!broken.has(law.name))
        broken.set(law.name, { law: law.name, says: law.broken, state: from.pilot.view.path, path })
      return
    }
    const to = moments.reach(runs, world, at, label.says)
    if (label.fair && to !== at) moments.addFair(at, to, label.where)
  }

  function examineFrom(first: number): void {
    for (at = first; at < moments.length && broken.size === 0; at++) {
      if (at > momentsMax) throw new Error(`the search of the machine has no end after ${at} moments`)
      from = moments.at(at)
      moves.from(moments.runsAt(at), moments.worldAt(at), follow)
    }
  }

  examineFrom(0)
  isAsked = true
  const unasked = moments.length
  for (const asked of asking) {
    at = asked.at
    from = moments.at(at)
    follow(asked.label, asked.runs, asked.world, asked.by)
  }
  examineFrom(unasked)
  const worlds = new Set<WorldId>()
  for (at = 0; at < moments.length; at++) worlds.add(moments.worldAt(at))
  return { moments, unasked, moves: examined, worlds: worlds.size, hosts, broken: [...broken.values()] }
}
