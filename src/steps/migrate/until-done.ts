import { until } from '../../step-kit/run-command.ts'
import { type CommonContext, notYet, type Verdict } from '../../step-kit/step.ts'

/** Repeats a check until it is done or the time is up, and returns its last verdict. */
export async function untilDone<T>(
  context: CommonContext,
  waits: { readonly timeoutMs: number; readonly everyMs: number },
  check: () => Promise<Verdict<T>>,
): Promise<Verdict<T>> {
  let last: Verdict<T> = notYet('evha has not checked yet')
  await until(context, waits, async () => {
    last = await check()
    return last.done ? last : null
  })
  return last
}
