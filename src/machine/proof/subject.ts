import type { Effect } from './effect.ts'
import type { Law } from './laws.ts'
import type { Actor } from './migration/actors.ts'
import type { SearchState } from './move.ts'
import type { Guided } from './pilot.ts'
import type { Size, World } from './world.ts'

/** The input of a search: a machine, the effects of its steps, the other actors, and the assumptions. */
export interface Subject<W = World> extends Guided {
  readonly name: string
  /** The effect of each step on the hosts, by name. */
  readonly effects: Readonly<Record<string, Effect<W>>>
  readonly actors: readonly Actor<W>[]
  readonly granted: Granted
  /** The hosts before the run changes them. */
  readonly start: W
  /** What must never happen, the most serious first: a move that breaks two laws is reported by the first. */
  readonly laws: readonly Law<W>[]
  /** The name of the outcome that is the run's goal. */
  readonly goal: string
  /** From which moments a way to the goal must exist, and the error without one. */
  readonly owes: { readonly says: string; readonly goal: (moment: SearchState<W>) => boolean }
  /** True while a node signs blocks. */
  readonly produces: (world: W, size: Size) => boolean
  /** The procedure has no dead-man switch: without a workstation the chain stays down, and its gate says so. */
  readonly needsWorkstation?: true
  /** Steps that skip a silent peer by themselves, or ask no peer; the simulation holds them to it. */
  readonly needNoPeer?: readonly string[]
  /** The hosts at the start of the next attempt. */
  readonly nextAttempt: (world: W) => W
  /** How the procedure treats users' requests; absent when it never stops the producer on purpose. */
  readonly intake?: Intake<W>
}

export interface Intake<W> {
  /** Steps that hold the requests and let the producer seal before they stop it. */
  readonly heldIn: readonly string[]
  /** True for a change that may stop the producer; by default one after which nobody produces. */
  readonly stops?: (from: W, to: W) => boolean
  /** Steps that stop the producer at once, because a height was or may be signed twice. */
  readonly urgent?: readonly string[]
}

/** Assumptions that the search does not check. */
export interface Granted {
  /** A host refuses the commands of a workstation whose run another one has taken over. */
  readonly refusesOld: boolean
  /** A workstation that takes a run over has the whole journal, so the takeover is a resume. */
  readonly wholeJournal: boolean
}
