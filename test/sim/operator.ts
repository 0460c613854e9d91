import { EvhaError } from '../../src/base/errors.ts'
import { writeControl } from '../../src/journal/control.ts'
import { findRun } from '../../src/journal/runs.ts'
import type { DriveOptions, RunEnd } from '../../src/run/api.ts'
import { adoptRun } from '../../src/run/drive/adopt.ts'
import { abortRun, resumeRun, rollbackRun, startRun } from '../../src/run/drive/drive.ts'
import { bootstrap } from '../../src/run/procedures/bootstrap.ts'
import { drill } from '../../src/run/procedures/drill.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import { recover } from '../../src/run/procedures/recover.ts'
import { repair } from '../../src/run/procedures/repair.ts'
import { replace } from '../../src/run/procedures/replace.ts'
import { restart } from '../../src/run/procedures/restart.ts'
import type { MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { Gone, mount, unwatched } from './disk.ts'
import { Evha, type Workstation } from './evha.ts'
import type { Faults } from './faults.ts'
import { asked, type Later } from './later.ts'
import type { Sim } from './sim.ts'

export type Verb = 'migrate' | Later | 'resume' | 'abort' | 'rollback' | 'adopt'

/** How a command ended for the operator. */
export type Came =
  | { readonly kind: 'ended'; readonly end: RunEnd }
  | { readonly kind: 'refused'; readonly error: EvhaError }
  | { readonly kind: 'killed' }

/** What the operator wants. */
export interface Wish {
  readonly confirms: readonly string[]
  /** The answer at a gate that no flag approves; the terminal gives it after `answersAfterMs`. */
  readonly answers: 'approved' | 'declined' | 'later'
  readonly answersAfterMs: number
  readonly lost?: readonly string[]
  /** The id after `resume`, `abort` or `adopt`. */
  readonly run?: string
}

/** A person at a workstation who types commands. */
export class Operator {
  readonly #sim: Sim
  readonly #faults: Faults
  /** Undefined for the procedure's own steps. */
  readonly #steps: MigrationSteps | undefined
  readonly #begun: Evha[] = []
  current: Evha | null = null
  /** Called when a question is open, with the time until its answer. */
  thinks: (ms: number) => void = () => undefined

  constructor(sim: Sim, faults: Faults, steps?: MigrationSteps) {
    this.#sim = sim
    this.#faults = faults
    this.#steps = steps
  }

  async type(verb: Verb, workstation: Workstation, wish: Wish): Promise<Came> {
    const sim = this.#sim
    const evha = new Evha(sim, workstation, (point, process) => this.#faults.strike(point, process))
    this.current = evha
    this.#begun.push(evha)
    sim.tell(
      `${workstation.name} $ evha ${verb}${wish.confirms.map((gate) => ` --confirm ${gate}=…`).join('')}`,
    )
    const options = this.#options(evha, wish)
    const drive = async (): Promise<Came> => {
      try {
        return { kind: 'ended', end: await run(verb, evha, options, this.#steps, wish.run) }
      } catch (thrown) {
        if (evha.dead || thrown instanceof Gone) return { kind: 'killed' }
        if (thrown instanceof EvhaError) return { kind: 'refused', error: thrown }
        throw thrown
      }
    }
    const came = await Promise.race([drive(), evha.died.then((): Came => ({ kind: 'killed' }))])
    if (came.kind === 'ended')
      sim.tell(
        `evha ends: ${came.end.outcome}, exit ${came.end.exitCode}${came.end.failure === null ? '' : `: ${came.end.failure.message}`}`,
      )
    if (came.kind === 'refused') sim.tell(`evha refuses: ${came.error.kind}: ${came.error.message}`)
    if (came.kind !== 'killed') evha.end()
    return came
  }

  /** Ends the simulation for this operator. */
  leave(): void {
    for (const evha of this.#begun) evha.forget()
  }

  /** `evha pause` and `evha abort` from another terminal leave their wish in the run's directory. */
  asks(workstation: Workstation, wish: 'pause' | 'abort'): void {
    const evha = new Evha(this.#sim, workstation, () => null)
    try {
      writeControl(findRun(evha.stateDir).dir, wish)
      this.#sim.tell(`another terminal: evha ${wish}`)
    } catch (thrown) {
      if (!(thrown instanceof EvhaError)) throw thrown
    }
    evha.end()
  }

  #options(evha: Evha, wish: Wish): DriveOptions {
    const sim = this.#sim
    const { chain } = sim.runbook
    return {
      stateDir: evha.stateDir,
      lost: wish.lost ?? [],
      confirms: new Map(wish.confirms.map((gate) => [gate, chain])),
      approver: {
        ask: async (question, signal) => {
          sim.questions.push(question)
          sim.judge.asked(question.gate, evha)
          this.thinks(wish.answersAfterMs)
          let deaf = (): void => undefined
          const stopped = new Promise<void>((resolve) => {
            deaf = evha.listens(signal, resolve)
          })
          await Promise.race([evha.wait(wish.answersAfterMs), stopped])
          deaf()
          return signal.aborted ? 'later' : wish.answers
        },
      },
      observer: {
        opened: () => undefined,
        entered: (view) => evha.entered(view),
        progress: (text) => sim.hears(text),
        passing: () => undefined,
        heights: () => undefined,
        left: () => undefined,
        failed: (view, failure, again) => {
          if (evha.dead) return
          sim.tell(`evha: ${view.path} fails: ${failure.message}${again ? ' (again)' : ''}`)
          if (failure.message.includes('unexpected:'))
            sim.judge.say(`evha fails in a way it does not know: ${failure.message}`)
        },
      },
      stopNow: new AbortController().signal,
      stopSoon: () => false,
      world: evha.world,
    }
  }
}

function run(
  verb: Verb,
  evha: Evha,
  options: DriveOptions,
  steps?: MigrationSteps,
  id?: string,
): Promise<RunEnd> {
  switch (verb) {
    case 'migrate':
      return startRun(migration, runbookOn(evha), options, steps)
    case 'bootstrap':
      return startRun(bootstrap, runbookOn(evha), options)
    case 'restart':
      return startRun(restart, runbookOn(evha), { ...options, asked: asked.restart })
    case 'drill':
      return startRun(drill, runbookOn(evha), { ...options, asked: asked.drill })
    case 'repair':
      return startRun(repair, runbookOn(evha), { ...options, asked: asked.repair })
    case 'replace':
      return startRun(replace, runbookOn(evha), options)
    case 'recover': {
      const runbook = runbookOn(evha)
      return startRun(recover, runbook, { ...options, asked: { runbook } })
    }
    case 'resume':
      return resumeRun(id, options, steps)
    case 'adopt':
      return adoptRun(runbookOn(evha), id, options, steps)
    case 'abort':
      return abortRun(id, options, steps)
    case 'rollback':
      return rollbackRun(undefined, options, steps)
  }
}

/** A later process reads the operator's runbook too, so its path must outlast this one. */
export const runbookOn = ({ workstation }: Evha) => `${mount(workstation.disk, unwatched).path}/runbook.yaml`
