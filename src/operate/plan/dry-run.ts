import { advice, cited, insteadOfResume } from '../../base/advice.ts'
import { advisedFailureOf, EvhaError } from '../../base/errors.ts'
import type { RunContext } from '../../machine/context.ts'
import { advance, begin, type Snapshot, viewOf } from '../../machine/decider.ts'
import type { Described } from '../../run/json/fields.ts'
import type { plannedStates } from '../../run/json/plan.ts'
import type { DryRunAssumptions, Procedure } from '../../run/procedure.ts'
import { inputOf } from '../../run/state/rebuild.ts'
import { ofNoRun, stepContext } from '../../run/state/step-context.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { AnyStep, Host, StepContext } from '../../step-kit/step.ts'
import { CommandRecorder, dryRun, dryRunContext } from './command-recorder.ts'

/** One state of the straight path: its work in words and in commands. */
export type PlannedState = Described<typeof plannedStates>[number]

/** More than the straight path has; a walk of this length goes in circles. */
const statesMax = 100

/** Walks from the first state, or from that of a run, to the last; tries each step in a dry run and assumes that it succeeds. */
export async function walkDry(
  { machine, steps }: Procedure,
  live: StepContext,
  { found, inspected, readOnly }: DryRunAssumptions,
  from = begin(inputOf(live.runbook), machine),
): Promise<{ readonly states: PlannedState[]; readonly facts: RunContext['facts'] }> {
  const { runbook } = live
  const recorder = new CommandRecorder()
  const hosts = dryRun([...live.nodes, ...live.others], recorder)
  const states: PlannedState[] = []
  let snapshot = from
  for (let at = viewOf(snapshot); !at.final; at = viewOf(snapshot)) {
    if (at.work === null || states.length > statesMax) throw notPlanned(`the plan ends in ${at.path}`)
    const step = steps[at.work] as AnyStep
    const contextOn = (on: readonly Host[]) =>
      stepContext({
        run: live.run === '' ? runDry(runbook) : live.run,
        runbook,
        hosts: on,
        machine: at.context,
        asked: live.asked,
        windowDeadlineMs: null,
        ...ofNoRun,
        signal: live.signal,
        tell: () => undefined,
        passing: () => undefined,
        sawHeight: () => undefined,
      })
    const context = dryRunContext(contextOn(hosts), recorder)
    if (step.changesOnly !== undefined && (inspected.has(at.work) || readOnly.has(at.work)))
      await applied(step, context)
    const measured = inspected.has(at.work)
      ? await verified(step, { ...contextOn([...live.nodes, ...live.others]), run: live.run })
      : readOnly.has(at.work)
        ? undefined
        : await applied(step, context)
    states.push({
      state: at.path,
      phase: at.phase,
      says: at.says,
      words: step.plan(context),
      gate: at.gate,
      irreversible: at.asks?.givesUp ?? ('irreversible' in step ? step.irreversible : null),
      commands: recorder.take(),
    })
    snapshot = passed(snapshot, at.work, {
      ...(at.gate === null ? {} : { digest: 'in a dry run', evidence: [] }),
      ...measured,
      ...found(at.work, context),
    })
  }
  return { states, facts: viewOf(snapshot).context.facts }
}

/** Stands for the run id in paths on the hosts. */
const runDry = ({ chain }: LoadedRunbook) => `${chain}-RUN`

/** A dry run assumes that `apply` has succeeded. */
async function verified(step: AnyStep, context: StepContext): Promise<object> {
  const verdict = await step.verify(context, {})
  if (!verdict.done) throw notPlanned(verdict.why)
  return verdict.output as object
}

async function applied(step: AnyStep, context: StepContext): Promise<object | undefined> {
  try {
    return await (step.changesOnly ?? step.apply)(context)
  } catch (thrown) {
    const { message, hint } = advisedFailureOf(thrown)
    // There is no run to resume.
    throw notPlanned(
      `${message} (${step.name}, in a dry run)`,
      insteadOfResume(hint, 'type the command again'),
    )
  }
}

/** The machine after a successful step, and after its gate as if it had been approved. */
function passed(snapshot: Snapshot, step: string, output: object): Snapshot {
  const after = advance(snapshot, { type: 'STEP_DONE', step, output })
  const { gate, context } = viewOf(after)
  if (gate === null || context.evidence[gate] === undefined) return after
  const digest = context.evidence[gate]
  return advance(after, { type: 'APPROVE', gate, chain: context.chain, digest, by: 'in a dry run' })
}

export function notPlanned(
  message: string,
  hint = advice`see ${cited('check', { runbook: null })}; nothing was changed`,
): EvhaError {
  return new EvhaError({ kind: 'failed', message, changedAnything: 'no', retryable: true, hint })
}
