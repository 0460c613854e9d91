import { advice, cited } from '../../base/advice.ts'
import { EvhaError, type Failure, failureOf } from '../../base/errors.ts'
import { beatAnswers, extendDeadline, fencingToken } from '../../host/dead-man/commands.ts'
import type { StateView } from '../../machine/decider.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Host } from '../../step-kit/step.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { RestartFacts } from '../../steps/restart/facts.ts'
import type { Clock } from '../clock.ts'
import { Heartbeat } from './heartbeat.ts'

const everyMs = 1_000
/**
 * The window waits this long for the source's first answer to the heartbeat; the steps find out when the source is
 * silent.
 */
const firstAnswerMaxMs = 5_000

/**
 * What the hosts do when the workstation is gone: go back during the window, or start the cluster again during a
 * rollback or a restart of all members.
 */
type Armament = 'window' | 'startAgain'

interface Armed {
  readonly as: Armament
  readonly attempt: number
  readonly heartbeat: Heartbeat
  /** Aborts when the source's dead-man is no longer armed. */
  readonly gone: AbortController
  /** Resolves with the first answer of the source. */
  readonly answered: Promise<void>
}

/**
 * The workstation's side of the dead-man switches. It puts them off every second while the run is in its window and
 * goes forward, and finds out when the source's one has acted. It stops as soon as the run turns back, so that the
 * hosts go back by themselves if evha takes too long. In a rollback or a restart it continues to the end, and the steps find out
 * when a dead-man has acted.
 */
export class DeadMen {
  readonly #run: string
  readonly #runbook: LoadedRunbook
  readonly #hosts: readonly Host[]
  readonly #clock: Clock
  readonly #tell: (text: string) => void
  #armed: Armed | null = null
  #letGo: Promise<unknown> = Promise.resolve()

  constructor(
    run: string,
    runbook: LoadedRunbook,
    hosts: readonly Host[],
    clock: Clock,
    tell: (text: string) => void,
  ) {
    this.#run = run
    this.#runbook = runbook
    this.#hosts = hosts
    this.#clock = clock
    this.#tell = tell
  }

  /** Starts and stops with the state of the run; after a start it waits for the source's first answer. */
  async follow(view: StateView): Promise<void> {
    const wanted = putOffIn(view)
    if (this.#armed?.as !== wanted || this.#armed?.attempt !== view.context.attempt) this.#stop()
    if (wanted === null || this.#armed !== null) return
    this.#armed = this.#start(view, wanted)
    const waited = new AbortController()
    const late = this.#clock.sleep(firstAnswerMaxMs, waited.signal).catch(() => undefined)
    await Promise.race([this.#armed.answered, late])
    waited.abort()
  }

  /**
   * Abort when the source has gone back by itself, because all work in the window is then void. Empty outside of the
   * window.
   */
  get signals(): readonly AbortSignal[] {
    return this.#armed === null ? [] : [this.#armed.gone.signal]
  }

  /** Why the run turns back after the source has gone back by itself; null otherwise. */
  get failure(): Failure | null {
    if (this.#armed?.gone.signal.aborted !== true) return null
    const { source, window } = this.#runbook
    return failureOf(
      new EvhaError({
        kind: 'interrupted',
        message: `${source.name} has gone back to the single sequencer by itself: its dead-man switch got no heartbeat from this workstation for ${window.deadManSeconds} s, or the host rebooted`,
        changedAnything: 'yes',
        retryable: true,
        hint: advice`${cited('resume', { run: this.#run })} makes the next attempt`,
      }),
    )
  }

  async end(): Promise<void> {
    this.#stop()
    await this.#letGo
  }

  #stop(): void {
    if (this.#armed === null) return
    this.#letGo = Promise.all([this.#letGo, this.#armed.heartbeat.stop()])
    this.#armed = null
  }

  #start({ context }: StateView, as: Armament): Armed {
    const { attempt } = context
    const gone = new AbortController()
    let answer: () => void = () => undefined
    const answered = new Promise<void>((resolve) => {
      answer = resolve
    })
    const { source, window } = this.#runbook
    const facts = context.facts as Partial<MigrationFacts>
    const key = fencingToken({ run: this.#run, attempt, epoch: 0, facts })
    const listeners = this.#hosts.map(({ spec, remote }) => ({
      remote,
      command: extendDeadline(spec, key, window.deadManSeconds),
    }))
    const heartbeat = new Heartbeat(listeners, {
      clock: this.#clock,
      everyMs,
      heard: (host, said) => {
        if (host !== source.name) return
        if (said === beatAnswers.gone && as === 'window') gone.abort()
        answer()
      },
      silent: (host, silentMs) => this.#tell(silence(host, silentMs, window.deadManSeconds, as)),
    })
    return { as, attempt, heartbeat, gone, answered }
  }
}

function silence(host: string, silentMs: number | null, deadManSeconds: number, as: Armament): string {
  if (silentMs === null) return `${host} answers the heartbeat again`
  return `${host} has not answered the heartbeat for ${Math.round(silentMs / 1_000)} s; ${deadManSeconds} s after the last one ${as === 'window' ? 'its dead-man switch undoes the cutover' : 'it continues without evha'}`
}

/** From the end of arm to the decision while the run goes forward, and during a rollback or a restart of all members. */
function putOffIn({ tags, phase, context }: StateView): Armament | null {
  if (!tags.has('armed')) return null
  if ((context.facts as Partial<RestartFacts>).weighRestart?.arms) return 'startAgain'
  if (context.facts['arm'] === undefined) return null
  return phase === 'rollback' ? 'startAgain' : 'window'
}
