import type { StateView } from '../../machine/decider.ts'

/** The meaning of a Ctrl-C: finish the step, stop now, leave at once. */
export type Press = 'soon' | 'now' | 'leave'

/**
 * Explains what a Ctrl-C means for the run and, when the chain is down or is about to, for the chain. `signal` is
 * the operator's name for it. Without a state nothing was begun.
 */
export function pressLines(
  press: Press,
  signal: string,
  state: StateView | null,
  canResume = true,
): string[] {
  const what = state === null ? 'the current step' : `"${state.says}"`
  const open = state?.tags.has('chain-stopped') === true || state?.phase === 'window'
  if (press === 'leave') return [`${signal}: exiting at once`]
  if (press === 'now' && !canResume) return [`${signal}: stopping now`]
  if (press === 'now') {
    return [
      `${signal}: stopping now; \`evha resume\` checks how far the current step got`,
      ...(open ? [ifStopped(state)] : []),
    ]
  }
  if (!open) return [`${signal}: finishing ${what}, then stopping there; press Ctrl-C again to stop now`]
  const turnsBack = signal === 'Ctrl-C' && state?.phase === 'window'
  return [
    turnsBack
      ? `${signal}: turning back now; the run stops when the chain produces again`
      : `${signal}: the chain is down, so the run does not stop here; it goes on until ${safePoint(state)}`,
    `press Ctrl-C again to stop now: ${state?.standing.workstation ?? 'the run stays where it is'}`,
  ]
}

const ifStopped = (state: StateView | null) =>
  `without this process ${state?.standing.workstation ?? 'nothing continues'}`

/** The next point at which the run stops by itself and the chain produces. */
function safePoint(state: StateView | null): string {
  if (state?.phase === 'abort') return 'the single sequencer makes a new block'
  if (state?.phase === 'rollback') return 'the new single sequencer makes a new block'
  if (state?.tags.has('irreversible') === true) return 'the cluster has made its first blocks'
  return 'the chain produces again'
}
