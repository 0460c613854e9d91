import { advice, cited } from './advice.ts'
import { EvhaError } from './errors.ts'

/** The decision on the source belongs to another run, so there is no single sequencer to begin from. */
export const alreadyTaken = (host: string, run: string): EvhaError =>
  new EvhaError({
    kind: 'blocked',
    message: `${host}: the run ${run} has already taken this chain to a cluster`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${cited('status', { run })} where it was begun shows how it stands`,
  })
