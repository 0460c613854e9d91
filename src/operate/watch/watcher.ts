import { EventTracker, type WatchEvent } from '../../check/watch/events.ts'
import type { ClusterView } from '../../check/watch/view.ts'
import { WatchHooks } from '../../run/hooks/watch-hooks.ts'
import { realWorld } from '../../run/world.ts'
import { Inspector, type Memory } from './inspector.ts'
import { Repairs } from './repairs.ts'
import { repeat, type SessionOptions, withKeptHosts } from './session.ts'

/** An event with its ISO time. */
export type TimedEvent = WatchEvent & { readonly at: string }

export interface WatchOptions extends Pick<SessionOptions, 'runbookPath' | 'ask' | 'signal'> {
  readonly stateDir: string
  readonly mayRepair: boolean
  onEvent(event: TimedEvent): void
  /** Is called every second, after the events of that second. */
  onView(view: ClusterView): void
}

/** All that a watcher knows. Counts begin at its start. */
export interface WatchStatus {
  /** null until the first logins have ended. */
  readonly view: ClusterView | null
  readonly leaderChanges: number
  readonly completeMs: number | null
  readonly repairs: Readonly<Record<'repaired' | 'failed', number>>
}

const tickMs = 1_000

/** `evha watch`: joins the inspections with events, hooks and repairs. */
export class Watcher {
  readonly #tracker = new EventTracker()
  readonly #memory: Memory = {}
  readonly #repairs = { repaired: 0, failed: 0 }
  #inspector: Inspector | null = null

  status(): WatchStatus {
    return {
      view: this.#inspector?.view() ?? null,
      leaderChanges: this.#tracker.leaderChanges,
      completeMs: this.#memory.completeMs ?? null,
      repairs: this.#repairs,
    }
  }

  /** Returns when the signal aborts. */
  async run(options: WatchOptions): Promise<void> {
    const { stateDir, signal, ask } = options
    const { clock } = realWorld
    const emit = (event: WatchEvent) => options.onEvent({ at: new Date(clock.now()).toISOString(), ...event })
    const tell = (says: string) => emit({ event: 'note', says })
    const hooks = new WatchHooks({ stateDir, signal, clock, tell })
    await withKeptHosts({ ...options, tell, needsSudo: false }, (session) => {
      const { context } = session
      const inspector = new Inspector(session, stateDir, this.#memory)
      this.#inspector = inspector
      const view = () => inspector.view()
      return Promise.all([
        inspector.run(tell),
        options.mayRepair && new Repairs(context, { stateDir, ask, counts: this.#repairs, view, emit }).run(),
        repeat(context, tickMs, () => {
          const now = view()
          for (const event of this.#tracker.next(now)) {
            emit(event)
            hooks.call(context.runbook, event)
          }
          options.onView(now)
        }),
      ])
    })
    await hooks.settled()
  }
}
