import type { EngineState } from './pilot.ts'
import type { Run, World } from './world.ts'

/** Another party: a copy of the journal that nobody uses yet, or a second operator at work. */
export type Second =
  | { readonly kind: 'copy'; readonly pilot: EngineState }
  | { readonly kind: 'awake'; readonly pilot: EngineState; readonly run: Run }

/** The run and the hosts at one moment. */
export interface SearchState<W = World> {
  readonly pilot: EngineState
  readonly world: W
}

/** Whether a rollback sees everything that it needs. */
export type Where = 'allIsSeen' | 'someIsLost'

/** What is said of a move besides its ends; many moves share one. */
export interface Label {
  /** The event as a sentence. */
  readonly says: string
  /** It needs only an operator who wants to continue, and hosts that follow commands. */
  readonly fair: boolean
  /** It is sure only while everything that a rollback reads is there, or only while some of it is lost. */
  readonly where: Where | undefined
  /** The gate whose approval this needs. */
  readonly needs: string | null
}

export function labelOf(says: string, fair: boolean, where?: Where, needs: string | null = null): Label {
  return { says, fair, where, needs }
}

export const saidOf = (run: Run, says: string) =>
  run === 'other' ? `a second operator, with a run of his own: ${says}` : says

/** The step from one moment to another, as a law sees it. */
export interface Move<W = World> extends Pick<Label, 'needs'> {
  readonly to: SearchState<W>
  /** The run that changes the world, if one does; its approvals count. */
  readonly by: EngineState | null
}
