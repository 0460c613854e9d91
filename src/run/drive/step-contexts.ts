import type { StateView } from '../../machine/decider.ts'
import type { Handovers } from '../../step-kit/handover.ts'
import type { Host, StepContext, WatchResult } from '../../step-kit/step.ts'
import type { SeenWindows } from '../../step-kit/window-figures.ts'
import type { DriveOptions } from '../api.ts'
import type { RunLease } from '../hold/run-lease.ts'
import type { OpenRun } from '../state/open-run.ts'
import { stepContext } from '../state/step-context.ts'
import { seenWindows } from '../window/seen-windows.ts'
import type { WindowBudget } from '../window/window-budget.ts'
import { realWorld } from '../world.ts'
import { formerHostVisitor } from './former-host.ts'
import type { ProgressReporter } from './progress-reporter.ts'
import { chosenAhead } from './turned-by.ts'

/** A run in this process, with its files, its hosts and its hold over them. */
export interface Driven {
  readonly run: OpenRun
  readonly hosts: readonly Host[]
  /** The hosts of proxies and full nodes. */
  readonly others: readonly Host[]
  readonly runLease: RunLease
}

/** The contexts of a run's steps; they share what this process has seen. */
export class StepContexts {
  readonly #driven: Driven
  readonly #options: DriveOptions
  readonly #window: WindowBudget
  readonly #reporter: ProgressReporter
  readonly #handovers: Handovers = new Map()
  #windows: readonly SeenWindows[] | null = null

  constructor(driven: Driven, options: DriveOptions, window: WindowBudget, reporter: ProgressReporter) {
    this.#driven = driven
    this.#options = options
    this.#window = window
    this.#reporter = reporter
  }

  /** For one call of a step. `watched` returns when the run's watch has finished a round. */
  in(
    view: StateView,
    signal: AbortSignal,
    watched: () => Promise<WatchResult>,
    waitsFor?: StepContext['waitsFor'],
  ): StepContext {
    const { run, hosts, others, runLease } = this.#driven
    const { confirms, world = realWorld } = this.#options
    if (view.gate !== null) this.#windows = null
    const context = stepContext({
      run: run.files.run,
      runbook: run.runbook,
      hosts: [...hosts, ...others],
      world,
      machine: view.context,
      asked: run.journal.header.asked,
      windowDeadlineMs: this.#window.deadlineMs,
      epoch: runLease.epoch,
      journalKept: () => runLease.kept(signal),
      watched,
      waitsFor,
      handovers: this.#handovers,
      chosen: chosenAhead(confirms, run.runbook.chain),
      signal,
      seen: () => this.#seen(),
      tell: (text, weight) => this.#reporter.progress(text, weight),
      passing: (text) => this.#reporter.passing(text),
      sawHeight: (node, height) => this.#reporter.sawHeight(node, height),
    })
    return Object.assign(context, { onFormerHost: formerHostVisitor(run, this.#options) })
  }

  /** Read before the gate that shows the prediction; later states use the same figures. */
  #seen(): readonly SeenWindows[] {
    const { stateDir, files, journal } = this.#driven.run
    this.#windows ??= seenWindows(stateDir, files.run, journal.records)
    return this.#windows
  }
}
