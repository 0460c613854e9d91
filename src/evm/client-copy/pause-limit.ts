// How long a donor's client may be paused, and when the passes before that pause end.

/** evha begins no pause that it expects to be longer. */
export const pauseMaxMs = 60_000
/** evha ends a pause that has become this long. */
export const pauseCutOffMs = 2 * pauseMaxMs
export const passesMax = 6
/** Another pass would not be shorter than one that has moved less. */
const fewBytes = 64 * 1024 * 1024

/** The way to a copy that pauses no client. */
export const snapshotCure =
  "name a snapshot of a client's data in the runbook: execution.copyFrom, with execution.warmUp: copy"

/** A pass over the data of a client that runs. */
export interface HotPass {
  readonly bytes: number
  readonly ms: number
}

/**
 * The pass in the pause reads the same files as the last one, and sends what has changed during it. So it takes as
 * long, or less, because it does not yield to the client.
 */
export function afterPasses(passes: readonly HotPass[]): 'again' | 'pause' | 'refuse' {
  const [last, before] = [passes.at(-1), passes.at(-2)]
  if (last === undefined) return 'again'
  const mayRepeat = passes.length < passesMax
  if (last.ms > pauseMaxMs)
    return mayRepeat && (before === undefined || last.ms < 0.8 * before.ms) ? 'again' : 'refuse'
  const shrinks = last.bytes >= fewBytes && (before === undefined || last.bytes <= before.bytes / 2)
  return mayRepeat && shrinks ? 'again' : 'pause'
}
