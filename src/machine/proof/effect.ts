import type { StepName } from '../../base/names.ts'
import type { Where } from './move.ts'
import type { Run, Size, World } from './world.ts'

/** The acting run, and the size of the cluster. */
export interface Scene extends Size {
  readonly run: Run
}

/** One atomic change of the world; evha may die before and after each. */
export interface Act<W = World> {
  /** The change as a sentence for people. */
  readonly says: string
  /** The possible results; empty when the change cannot happen. A host that does not answer stays as it is. */
  readonly to: (world: W, scene: Scene) => readonly W[]
  /** The change is sure to happen at some time, like the start of a unit that has its permit. */
  readonly sure?: boolean
  /** It happens without a workstation, like an expired timer or a restarted unit. */
  readonly byItself?: boolean
}

/** The effect of a step on the world and its end: the step's file in `src/steps` in a few lines. */
export interface Effect<W = World> {
  /** The step may change nothing without the approval of this gate. */
  readonly needs: string | null
  /** Its changes, in any order and any number, which includes a crash and a resume in the middle. */
  readonly acts: readonly Act<W>[]
  /** The answer of its `verify` in this world; null for "not yet". */
  readonly done: (world: W, scene: Scene) => readonly unknown[] | null
  /** True when the step can only fail here, so that its failure is sure to come. */
  readonly fails?: (world: W) => boolean
  /** Where its end is sure to come; everywhere when absent. */
  readonly ends?: Where
}

/** The effect of every step of the migration; a missing one does not compile. */
export type Effects = { readonly [K in StepName]: Effect }

export const act = <W = World>(says: string, to: Act<W>['to']): Act<W> => ({ says, to })
/** A change that happens without a workstation. */
export const byItself = <W = World>(says: string, to: Act<W>['to'], sure = false): Act<W> => ({
  says,
  to,
  byItself: true,
  sure,
})
/** A step that only looks. */
export const inspects = <W = World>(done: Effect<W>['done'] = () => when(true)): Effect<W> => ({
  needs: null,
  acts: [],
  done,
})
/** One answer if the condition holds. */
export const when = (holds: boolean, output: unknown = {}): readonly unknown[] | null =>
  holds ? [output] : null
/** The single result of a change, if it can happen. */
export const given = <W = World>(holds: boolean, world: () => W): readonly W[] => (holds ? [world()] : [])
