import { accessSync, constants, statSync } from 'node:fs'
import { advice, textOf, thenResume } from '../../base/advice.ts'
import { failureOf as asFailure, type Failure, usage } from '../../base/errors.ts'
import type { HookName } from '../../base/names.ts'
import { quoteAll } from '../../base/quote.ts'
import type { StateView } from '../../machine/decider.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { DriveOptions, RunEnd } from '../api.ts'
import type { OpenRun } from '../state/open-run.ts'
import { hookEnvironment } from './hook-environment.ts'
import { bringsNodeBack, hookPoints } from './hook-points.ts'
import { type HookEnd, runHook } from './hook-process.ts'

/** Runs the operator's own programs at the named points of a run. */
export class Hooks {
  readonly #run: OpenRun
  readonly #options: Pick<DriveOptions, 'observer' | 'stopNow' | 'stateDir'>
  readonly #running = new Set<Promise<void>>()

  constructor(run: OpenRun, options: Pick<DriveOptions, 'observer' | 'stopNow' | 'stateDir'>) {
    this.#run = run
    this.#options = options
  }

  /** Calls the hook of a new state. Returns the failure that stops the run, or null. */
  entered(view: StateView): Promise<Failure | null> {
    const { hook } = view
    return hook === null ? Promise.resolve(null) : this.call(hook, view)
  }

  /** Calls the hook of a step that is done. The run waits for it, so that the next node leaves only after it. */
  async stepDone(step: string, output: unknown, view: StateView): Promise<void> {
    if (!bringsNodeBack(step, output)) return
    await this.call('nodeBack', view)
    await this.settled()
  }

  /** Calls a hook if the runbook has it and it is due. Waits only for hooks that can stop the run. */
  async call(hook: HookName, view: StateView, end?: RunEnd): Promise<Failure | null> {
    const command = this.#run.runbook.hooks.commands[hook]
    if (command === undefined) return null
    const before = this.#before(hook, view.context.attempt)
    if (before.done && hookPoints[hook].times === 'entry') return null
    const times = before.times + 1
    if (times > 1 && !before.done) this.#tell(`the hook ${hook} runs again, call ${times}: ${before.why}`)
    const call = () => this.#call(hook, command, times, view, end)
    if (hookPoints[hook].failing === 'stops') return failureOf(hook, command, await call())
    // The hook starts after the run's next work, so that no command in the window waits for it.
    const running = new Promise<void>((resolve) => setImmediate(resolve))
      .then(call)
      .then(
        (ended) => this.#tellFailure(failureOf(hook, command, ended)),
        // A journal that cannot be written stops the run itself at its next step.
        (thrown: unknown) => this.#tellFailure(asFailure(thrown)),
      )
      .then(() => void this.#running.delete(running))
    this.#running.add(running)
    return null
  }

  /** Waits for the other hooks, each of which has a time limit. */
  async settled(): Promise<void> {
    await Promise.all(this.#running)
  }

  async #call(
    hook: HookName,
    command: readonly [string, ...string[]],
    times: number,
    view: StateView,
    end: RunEnd | undefined,
  ): Promise<HookEnd> {
    const { journal, files, runbook, log } = this.#run
    const attempt = view.context.attempt
    journal.append({ type: 'hook', hook, attempt, times, end: null })
    const ended = await runHook({
      command,
      cwd: files.dir,
      timeoutMs: runbook.hooks.timeoutSeconds * 1_000,
      // The last hook also runs when the run is stopped now; its own time limit applies.
      signal: hook === 'ended' ? new AbortController().signal : this.#options.stopNow,
      environment: hookEnvironment({
        hook,
        times,
        run: files.run,
        runDir: files.dir,
        stateDir: this.#options.stateDir,
        runbook,
        view,
        asked: journal.records.find((record) => record.type === 'header')?.asked,
        ...(end === undefined ? {} : { end }),
      }),
    })
    const durationMs = Math.round(ended.durationMs)
    // The output stays in the log on this workstation, because the journal is copied to hosts and a hook may print
    // anything.
    const note = { hook, exit: ended.exit, durationMs, said: ended.said }
    if (ended.exit === 0) log.note(`the hook ${hook} ended`, note)
    else log.problem(`the hook ${hook} failed`, note)
    journal.append({ type: 'hook', hook, attempt, times, end: { exit: ended.exit, durationMs } })
    return ended
  }

  /** The journal's records of this hook in this attempt. */
  #before(hook: HookName, attempt: number): { times: number; done: boolean; why: string } {
    const calls = this.#run.journal.records.filter(
      (record) => record.type === 'hook' && record.hook === hook && record.attempt === attempt,
    )
    const times = calls.filter((record) => record.type === 'hook' && record.end === null).length
    const last = calls.at(-1)
    const end = last?.type === 'hook' ? last.end : null
    const why = end === null ? 'evha did not see its end' : `the last time it ended with exit ${end.exit}`
    return { times, done: end?.exit === 0, why }
  }

  #tellFailure(failure: Failure | null): void {
    if (failure !== null) this.#tell(`${failure.message}; the run continues`)
  }

  #tell(text: string): void {
    this.#options.observer.progress(text)
  }
}

export function hookEndInWords(hook: string, { exit, said }: HookEnd): string {
  const lastLine = said.trimEnd().split('\n').at(-1)?.slice(0, 300) ?? ''
  const how = exit === 'timeout' ? 'took too long and was killed' : `ended with exit ${exit}`
  return `the hook ${hook} ${how}${lastLine === '' ? '' : `: ${lastLine}`}`
}

function failureOf(hook: HookName, command: readonly string[], ended: HookEnd): Failure | null {
  if (ended.exit === 0) return null
  return {
    kind: ended.exit === 'stopped' ? 'interrupted' : 'failed',
    message: hookEndInWords(hook, ended),
    changedAnything: 'no',
    retryable: true,
    hint: textOf(advice`fix ${quoteAll(command)}, ${thenResume} calls it again; the chain keeps running`),
  }
}

/** Why hooks of the runbook cannot start, as one sentence each. */
export function unusableHooks({ hooks }: LoadedRunbook): string[] {
  return Object.entries(hooks.commands).flatMap(([hook, [program]]) => {
    const why = whyUnusable(program)
    return why === null ? [] : [`the hook ${hook} cannot be run: ${program} ${why}`]
  })
}

function whyUnusable(program: string): string | null {
  try {
    if (!statSync(program).isFile()) return 'is not a file'
    accessSync(program, constants.X_OK)
    return null
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES' ? 'is not executable' : 'is not there'
  }
}

/** Checks the hooks before the run begins, because otherwise a missing one would show only in the window. */
export function refuseUnusableHooks(runbook: LoadedRunbook): void {
  const [first, ...rest] = unusableHooks(runbook)
  if (first === undefined) return
  const more = rest.length === 0 ? '' : ` (and ${rest.length} more)`
  throw usage(
    `${first}${more}`,
    'fix the path under `hooks` in the runbook, or make the file executable: chmod +x FILE',
  )
}
