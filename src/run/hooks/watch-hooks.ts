import type { WatchHookName } from '../../base/names.ts'
import type { WatchEvent } from '../../check/watch/events.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Clock } from '../clock.ts'
import { asEnvironment } from './hook-environment.ts'
import { runHook } from './hook-process.ts'
import { hookEndInWords } from './hooks.ts'

/** For docs/automation.md. */
export const watchHookPoints: Readonly<Record<WatchHookName, string>> = {
  leaderChanged: 'after a failover. `EVHA_NODE` is the new leader, and `EVHA_OLD_LEADER` the previous one',
  blockerFound:
    'two checks, ten seconds apart, have reported the same blocking finding; a fork counts at once. `EVHA_FINDING` is its id, `EVHA_NODE` its host, and `EVHA_NEXT` its fix',
  blockerGone:
    'a later check has shown that the finding is gone, and the chain makes blocks. It gets the same variables',
}

/** A pager may be away for a moment. */
const [attemptsMax, againMs] = [3, 5_000]
const waitingMax = 100

function hookOf({ event, oldLeader, finding }: WatchEvent): WatchHookName | null {
  if (oldLeader !== undefined) return 'leaderChanged'
  if (finding?.level !== 'blocks') return null
  return event === 'found' ? 'blockerFound' : 'blockerGone'
}

interface Options {
  readonly stateDir: string
  readonly signal: AbortSignal
  readonly clock: Clock
  tell(text: string): void
}

/** Calls the hooks of a watcher one after the other, so that no all-clear overtakes its page. */
export class WatchHooks {
  readonly #options: Options
  #last: Promise<void> = Promise.resolve()
  #waiting = 0

  constructor(options: Options) {
    this.#options = options
  }

  call(runbook: LoadedRunbook, event: WatchEvent): void {
    const hook = hookOf(event)
    if (hook === null || runbook.hooks.commands[hook] === undefined) return
    if (this.#waiting >= waitingMax) {
      this.#options.tell(`the hook ${hook} is not called, because ${waitingMax} calls are waiting`)
      return
    }
    this.#waiting += 1
    this.#last = this.#last.then(async () => {
      await this.#run(hook, runbook, event)
      this.#waiting -= 1
    })
  }

  settled(): Promise<void> {
    return this.#last
  }

  async #run(hook: WatchHookName, { hooks, chain, nodes }: LoadedRunbook, event: WatchEvent): Promise<void> {
    const { stateDir, signal, clock, tell } = this.#options
    const command = hooks.commands[hook]
    for (let times = 1; command !== undefined && times <= attemptsMax && !signal.aborted; times += 1) {
      const environment = asEnvironment({
        EVHA_HOOK: hook,
        EVHA_HOOK_TIMES: times,
        EVHA_CHAIN_ID: chain,
        EVHA_STATE_DIR: stateDir,
        EVHA_NODES: nodes.map(({ name }) => name).join(' '),
        EVHA_SAYS: event.says,
        EVHA_NODE: event.node,
        EVHA_OLD_LEADER: event.oldLeader,
        EVHA_FINDING: event.finding?.id,
        EVHA_NEXT: event.finding?.cure,
      })
      const ended = await runHook({
        command,
        environment,
        cwd: '/',
        timeoutMs: hooks.timeoutSeconds * 1_000,
        signal,
      })
      if (ended.exit === 0) return
      tell(`${hookEndInWords(hook, ended)} (call ${times} of ${attemptsMax})`)
      // The sleep rejects when the watcher ends, and so does the loop.
      if (times < attemptsMax) await Promise.allSettled([clock.sleep(againMs, signal)])
    }
  }
}
