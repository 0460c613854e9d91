import type { Failure } from '../base/errors.ts'
import type { Question } from '../machine/context.ts'
import type { RunMachine, StateView } from '../machine/decider.ts'
import type { Detail } from '../step-kit/step.ts'

/** Receives the events of a run: the terminal, plain lines, or a test. Must not throw or block. */
export interface Observer {
  /** The run has its directory; evha has not connected to any host yet. */
  opened(run: {
    readonly id: string
    readonly chain: string
    readonly dir: string
    readonly resumed: boolean
    /** Absent when this process does not drive the run. */
    readonly machine?: RunMachine
  }): void
  entered(state: StateView, window: OpenWindow | null): void
  /** One line about an event inside the state, or why it waits. */
  progress(text: string, weight?: Detail): void
  /** Progress of something; the next line replaces it. */
  passing(text: string): void
  /** The last height of each node, whenever one changes. */
  heights(newest: Readonly<Record<string, number>>): void
  left(state: StateView, durationMs: number): void
  failed(state: StateView, failure: Failure, willRetry: boolean): void
}

/** The open window, for displays that count seconds. */
export interface OpenWindow {
  /** Since when no sequencer produces, epoch ms; null while one does, or when unknown. */
  readonly stoppedSinceMs: number | null
  /** When its budget ends, epoch ms; null once the budget no longer counts. */
  readonly deadlineMs: number | null
}

/** The content of a gate. */
export interface GateQuestion {
  readonly gate: string
  readonly chain: string
  /** Rows of the evidence table: label and value, ready to print. */
  readonly evidence: readonly (readonly [label: string, value: string])[]
  readonly asks: Question
  /** Lost hosts whose names the operator must type after the chain id. */
  readonly unnamed?: readonly string[]
  /** Epoch ms after which no answer means going back; absent when the gate may wait for days. */
  readonly deadlineMs?: number
}

/** `approved` only when the chain id was typed; `later` leaves the run waiting, so that it can be resumed. */
export type Answer = 'approved' | 'declined' | 'later'

/** Asks a human. Without a terminal nobody can answer, so the answer is `later`. */
export interface Approver {
  /** True when nobody can answer; absent when somebody can. */
  readonly isNobody?: () => boolean
  ask(question: GateQuestion, signal: AbortSignal): Promise<Answer>
}

/** For a run that nobody follows on a terminal. */
export const silentObserver: Observer = {
  opened: () => undefined,
  entered: () => undefined,
  progress: () => undefined,
  passing: () => undefined,
  heights: () => undefined,
  left: () => undefined,
  failed: () => undefined,
}
