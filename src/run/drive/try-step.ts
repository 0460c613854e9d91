import { type Advice, advice, cited } from '../../base/advice.ts'
import { advisedFailureOf, EvhaError, type Failure } from '../../base/errors.ts'
import type { AnyStep, StepContext, Verdict } from '../../step-kit/step.ts'

/** How a try ended. */
export type Ended =
  | { readonly kind: 'done'; readonly output: unknown }
  | { readonly kind: 'failed'; readonly failure: Failure<Advice> }

/**
 * Tries one step. After a crash it calls `verify` first, so that a finished step is never repeated. When the end of the
 * effect was not seen, `verify` decides too, before it counts as failed.
 */
export async function tryStep(step: AnyStep, context: StepContext, wasUnsettled: boolean): Promise<Ended> {
  try {
    if (wasUnsettled) {
      const settled = await step.verify(context)
      if (settled.done) return { kind: 'done', output: settled.output }
    }
    if (step.keepsJournal === 'first') await context.journalKept()
    await step.precheck?.(context)
    const measured = await step.apply(context)
    return endOf(step, context, await step.verify(context, measured))
  } catch (thrown) {
    const failure = advisedFailureOf(thrown)
    if (failure.changedAnything !== 'unknown' || context.signal.aborted) return { kind: 'failed', failure }
    const settled = await step
      .verify(context)
      .catch((): Verdict<unknown> => ({ done: false, why: failure.message }))
    return settled.done ? { kind: 'done', output: settled.output } : { kind: 'failed', failure }
  }
}

function endOf(step: AnyStep, context: StepContext, verdict: Verdict<unknown>): Ended {
  if (verdict.done) return { kind: 'done', output: verdict.output }
  throw new EvhaError({
    kind: 'failed',
    message: `${verdict.why} (${step.name})`,
    changedAnything: 'yes',
    retryable: true,
    hint: advice`check the named host; ${cited('resume', { run: context.run })} continues`,
  })
}
