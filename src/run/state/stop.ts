import type { Failure } from '../../base/errors.ts'

/** The answer to an abort after that point. */
export const tooLate =
  'it is too late to abort: the run is past the point of no return; `evha explain` lists the possible commands'

/** Why the engine stopped. The journal has the state. */
export type Stop =
  | { readonly why: 'end' }
  | { readonly why: 'failed'; readonly failure: Failure }
  /** Another process holds the run now, so this one does and writes nothing more. */
  | { readonly why: 'lost'; readonly failure: Failure }
  | { readonly why: 'waiting'; readonly gate: string }
  | { readonly why: 'paused' }
  | { readonly why: 'tooLateToAbort' }
