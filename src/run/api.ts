import type { Failure } from '../base/errors.ts'
import type { PassphraseOf } from '../remote/ssh/target.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { checkSchema, cure } from './json/check.ts'
import type { Described } from './json/fields.ts'
import type { reportSchema } from './json/report.ts'
import type { statusSchema } from './json/status.ts'
import type { Approver, Observer } from './observer.ts'
import type { World } from './world.ts'

export type { Producing } from '../check/producing.ts'
export type { ShownFinding } from '../step-kit/finding.ts'

/** What every command that drives a run needs. */
export interface DriveOptions {
  readonly stateDir: string
  /** The parsed `--confirm GATE=CHAIN_ID` options. Each gate reads them again, because Ctrl-C removes them. */
  readonly confirms: ReadonlyMap<string, string>
  readonly approver: Approver
  readonly observer: Observer
  /** Asks the operator for the passphrase of a key file; absent when nobody can be asked. */
  readonly passphraseOf?: PassphraseOf
  /** The rehearsal that the command line names; the runbook may name one too. */
  readonly rehearsal?:
    | { readonly kind: 'named'; readonly digest: string }
    | { readonly kind: 'waived'; readonly by: string }
  /** The command line's options for the procedure, plain JSON; the journal keeps them for its steps. */
  readonly asked?: unknown
  /** Hosts that the operator has named as lost for good. */
  readonly lost?: readonly string[]
  /** Replaces the runbook's budget of the window from now on. */
  readonly budgetSeconds?: number
  /** Aborts on the first Ctrl-C; a run in its window then turns back at once. */
  readonly turnBack?: AbortSignal
  /** Aborts on the second Ctrl-C, which means: stop now. */
  readonly stopNow: AbortSignal
  /** True after the first Ctrl-C, which means: stop at the next safe point. */
  readonly stopSoon: () => boolean
  /** Takes the verdict after a run has reached its goal. A watcher gives none, because it takes verdicts all the time. */
  readonly lookAgain?: (run: DoneRun, options: DriveOptions) => Promise<Cure | null>
  /** Simulated hosts and time; no flag sets this. */
  readonly world?: World
}

/** A run that has reached its goal. */
export interface DoneRun {
  readonly procedure: string
  readonly asked: unknown
  readonly runbook: LoadedRunbook
}

/** The outcome of the run, or why it has none yet. */
export type RunOutcome = string

/** How a drive ended: the report's outcome, the exit code, and the next command to type. */
export interface RunEnd {
  readonly run: string
  readonly outcome: RunOutcome
  readonly exitCode: 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 130
  readonly failure: Failure | null
  /** The next command to type, when there is one. */
  readonly next: string | null
}

/** The output of `report --json`. Numbers are null until they are measured. */
export type Report = Described<typeof reportSchema>
export type ApprovalReport = Report['approvals'][number]
export type StepReport = Report['steps'][number]

/** The parts of a report that the steps of a procedure measure. */
export type Figures = Pick<
  Report,
  | 'lastOldHeight'
  | 'firstClusterHeight'
  | 'gapMs'
  | 'ownOverheadMs'
  | 'operatorWaitMs'
  | 'predictedGapMs'
  | 'pace'
  | 'nodesVoting'
  | 'hashContinuity'
  | 'clients'
  | 'nodes'
  | 'rounds'
  | 'repair'
  | 'bytesSeeded'
  | 'bytesFinal'
  | 'leftBehind'
>

/** The output of `check --json`; `ok` is false when something blocks (exit 3). */
export type CheckReport = Described<typeof checkSchema> & { readonly version: 1 }

/** Whether a finding stands after the command that cures it. */
export type Cure = Described<typeof cure>

/** The output of `status --json`. */
export type Status = Described<typeof statusSchema>
