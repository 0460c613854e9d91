import type { HookName } from '../../base/names.ts'
import type { StateView } from '../../machine/decider.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { RunEnd } from '../api.ts'

/** The environment variables of a hook. None is secret; unknown ones are not set. */
export const hookVariables = {
  EVHA_HOOK: 'the name of the hook, such as `beforeCutover`',
  EVHA_HOOK_TIMES: '1 for the first call of this hook in this attempt, 2 for the second, and so on',
  EVHA_CHAIN_ID: 'the chain id',
  EVHA_RUN: 'the id of the run',
  EVHA_RUN_DIR: 'the directory of the run: journal, log, runbook; also the working directory of the hook',
  EVHA_STATE_DIR: 'the state directory, for `evha status --state-dir`',
  EVHA_ATTEMPT: 'which attempt at the cutover this is, counted from 1',
  EVHA_STATE: 'the state of the run, as in `evha graph`',
  EVHA_PHASE: 'its phase: prepare, gate, window, commit, after, abort, rollback or end',
  EVHA_SAYS: 'a sentence that describes that state',
  EVHA_CHAIN_STOPPED: '`yes` while no sequencer produces, else `no`',
  EVHA_SOURCE: 'the node that was the single sequencer',
  EVHA_NODES: 'the names of all nodes, separated by spaces',
  EVHA_NODE: 'the node whose turn it is, in a restart or a drill; in a repair, the node under repair',
  EVHA_BUDGET_SECONDS: 'how long the chain may be down',
  EVHA_PREDICTED_MS: 'the downtime that evha predicted at the cutover gate',
  EVHA_LAST_OLD_HEIGHT: 'the last block of the single sequencer, once it is stopped',
  EVHA_FIRST_CLUSTER_HEIGHT: 'the first block of the cluster, once it was seen',
  EVHA_GAP_MS: 'the measured downtime: the time between these two blocks',
  EVHA_FAILURE: 'the last failure, or the reason why the run went back',
  EVHA_OUTCOME: "only at `ended`: the report's `outcome`, as in docs/dev/json.md",
  EVHA_EXIT_CODE: 'only at `ended`: the exit code of the process, see docs/automation.md',
  EVHA_NEXT: 'only at `ended`: the command that continues the run, if there is one',
} as const

type Variable = keyof typeof hookVariables

interface HookFacts {
  readonly hook: HookName
  readonly times: number
  readonly run: string
  readonly runDir: string
  readonly stateDir: string
  readonly runbook: LoadedRunbook
  readonly view: StateView
  /** What the command line asked of the procedure. */
  readonly asked: unknown
  readonly end?: RunEnd
}

/** The variables of one call. */
export function hookEnvironment(told: HookFacts): Readonly<Partial<Record<Variable, string>>> {
  const { view, runbook, end } = told
  const facts = view.context.facts as Partial<MigrationFacts>
  const seen = facts.soak ?? facts.verifyElection
  const failure = end?.failure ?? view.context.failure ?? view.context.returnFailure
  const all: Readonly<Record<Variable, string | number | null | undefined>> = {
    EVHA_HOOK: told.hook,
    EVHA_HOOK_TIMES: told.times,
    EVHA_CHAIN_ID: runbook.chain,
    EVHA_RUN: told.run,
    EVHA_RUN_DIR: told.runDir,
    EVHA_STATE_DIR: told.stateDir,
    EVHA_ATTEMPT: view.context.attempt,
    EVHA_STATE: view.path,
    EVHA_PHASE: view.phase,
    EVHA_SAYS: view.says,
    EVHA_CHAIN_STOPPED: view.tags.has('chain-stopped') ? 'yes' : 'no',
    EVHA_SOURCE: runbook.source.name,
    EVHA_NODES: runbook.nodes.map(({ name }) => name).join(' '),
    EVHA_NODE: nodeAtTurn(view) ?? (told.asked as { node?: string } | null | undefined)?.node,
    EVHA_BUDGET_SECONDS: runbook.window.budgetSeconds,
    EVHA_PREDICTED_MS: facts.weighCutover?.predictedMs,
    EVHA_LAST_OLD_HEIGHT: facts.stopSource?.height,
    EVHA_FIRST_CLUSTER_HEIGHT: seen?.firstClusterHeight,
    EVHA_GAP_MS: seen === undefined ? null : seen.firstBlockTimeMs - seen.lastBlockTimeMs,
    EVHA_FAILURE: failure?.message,
    EVHA_OUTCOME: end?.outcome,
    EVHA_EXIT_CODE: end?.exitCode,
    EVHA_NEXT: end?.next,
  }
  return asEnvironment(all)
}

/** Leaves out the variables without a value. */
export function asEnvironment(
  all: Readonly<Record<string, string | number | null | undefined>>,
): Record<string, string> {
  const known = Object.entries(all).flatMap(([name, value]) =>
    // An environment variable cannot hold a NUL, but a host's message may.
    value === null || value === undefined ? [] : [[name, String(value).replaceAll('\0', '')]],
  )
  return Object.fromEntries(known)
}

/** Procedures that take one node after the other have its name in the fact of `chooseNode`. */
const nodeAtTurn = ({ context }: StateView): string | null =>
  (context.facts['chooseNode'] as { next?: string | null } | undefined)?.next ?? null
