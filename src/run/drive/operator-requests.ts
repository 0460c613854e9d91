import { type Control, clearControl, readControl } from '../../journal/control.ts'
import type { StateView } from '../../machine/decider.ts'
import type { DriveOptions } from '../api.ts'
import type { Clock } from '../clock.ts'
import type { Stop } from '../state/stop.ts'

const pollEveryMs = 200

/** Looks for a request from another terminal during other work. */
export interface Watch {
  /** Aborts when there is one. */
  readonly signal: AbortSignal
  /** Looks once more; works after `release` too. */
  readonly asked: () => boolean
  readonly release: () => void
}

/** The operator's requests besides the gates: Ctrl-C on this terminal, pause and abort from another. */
export class OperatorRequests {
  readonly #runDir: string
  readonly #options: Pick<DriveOptions, 'observer' | 'stopSoon' | 'stopNow'>
  readonly #clock: Clock
  /** The source of the request to return to the old sequencer: this command, or another terminal. */
  #wantsBack: 'here' | 'elsewhere' | null
  #isCompleting = false

  constructor(
    runDir: string,
    options: Pick<DriveOptions, 'observer' | 'stopSoon' | 'stopNow'>,
    wantsAbort: boolean,
    clock: Clock,
  ) {
    this.#runDir = runDir
    this.#options = options
    this.#clock = clock
    this.#wantsBack = wantsAbort ? 'here' : null
  }

  /** The operator has asked for an abort that the machine has not taken yet. */
  get wantsAbort(): boolean {
    return this.#wantsBack !== null
  }

  /** True when the run has to turn back now. `canAbort`: the state has an edge for it. */
  turnsBack(view: StateView, canAbort: boolean): boolean {
    if (readControl(this.#runDir) === 'abort') {
      this.#wantsBack ??= 'elsewhere'
      clearControl(this.#runDir)
    }
    if (this.#wantsBack === null || view.final || view.phase === 'abort') return false
    if (!canAbort) {
      this.#forgetWhenTooLate(view)
      return false
    }
    if (this.#wantsBack === 'elsewhere') this.#options.observer.progress('another terminal asked to abort')
    this.#wantsBack = null
    return true
  }

  /**
   * Why the drive stops before the state's own work: it is too late to go back, or the operator wants it to stop here.
   * `endsForward`: an abort ends the run in this state by completing it without the hosts that are gone.
   */
  stopsHere(view: StateView, endsForward = false): Stop | null {
    if (this.#wantsBack !== null && view.tags.has('irreversible')) {
      if (!endsForward) return { why: 'tooLateToAbort' }
      if (!this.#isCompleting)
        this.#options.observer.progress('the run is past its point of no return, so the abort completes it')
      this.#isCompleting = true
    }
    if (isSafePoint(view)) {
      if (this.#options.stopSoon()) return { why: 'paused' }
      if (readControl(this.#runDir) === 'pause') {
        clearControl(this.#runDir)
        this.#options.observer.progress('another terminal asked to stop here')
        return { why: 'paused' }
      }
    }
    return this.#options.stopNow.aborted ? { why: 'paused' } : null
  }

  /** Looks for requests from another terminal that this state can fulfil. */
  watch(view: StateView, canAbort: boolean, requests: readonly Control[]): Watch {
    const can = { abort: canAbort && view.phase !== 'abort', pause: isSafePoint(view) }
    const controller = new AbortController()
    const look = () => {
      const control = readControl(this.#runDir)
      if (control !== undefined && requests.includes(control) && can[control]) controller.abort()
    }
    const release = this.#clock.every(pollEveryMs, look)
    return {
      signal: controller.signal,
      asked: () => {
        look()
        return controller.signal.aborted
      },
      release,
    }
  }

  /**
   * An abort from another terminal that comes too late must not stop a run that can only go forward. The operator
   * learns of it, and the request is dropped.
   */
  #forgetWhenTooLate(view: StateView): void {
    if (this.#wantsBack !== 'elsewhere' || !view.tags.has('irreversible')) return
    this.#wantsBack = null
    this.#options.observer.progress(
      'another terminal asked to abort, but the run is past the point of no return and continues',
    )
  }
}

/** A stop here leaves a producing chain and nothing half done. */
function isSafePoint(view: StateView): boolean {
  return (
    view.phase === 'prepare' ||
    view.phase === 'after' ||
    (view.phase === 'gate' && !view.tags.has('chain-stopped'))
  )
}
