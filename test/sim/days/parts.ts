// Ways to change one step of a procedure for a test. No flag of evha can do that.
import { EvhaError } from '../../../src/base/errors.ts'
import { procedures } from '../../../src/run/procedures/all.ts'
import type { AnyStep, Steps } from '../../../src/step-kit/step.ts'

export type Context = Parameters<AnyStep['apply']>[0]
export type Part = (real: AnyStep) => Partial<AnyStep>
/** By the name of a step in any procedure. */
export type Parts = Readonly<Record<string, Part>>
type Deed = (context: Context) => unknown

/** Something happens right before the step changes the hosts. */
export const before =
  (deed: Deed): Part =>
  (real) => ({
    apply: async (context) => {
      await deed(context)
      return real.apply(context)
    },
  })

/** Something happens after the step has changed the hosts, and before it verifies that. */
export const after =
  (deed: Deed): Part =>
  (real) => ({
    apply: async (context) => {
      const measured = await real.apply(context)
      await deed(context)
      return measured
    },
  })

/** Something happens before the step's precheck. */
export const atStart =
  (deed: Deed): Part =>
  (real) => ({
    precheck: async (context) => {
      await deed(context)
      await real.precheck?.(context)
    },
  })

/** Something happens after the step has verified its change, and before the journal knows. */
export const atEnd =
  (deed: Deed): Part =>
  (real) => ({
    verify: async (context, measured) => {
      const verdict = await real.verify(context, measured)
      if (verdict.done) await deed(context)
      return verdict
    },
  })

export const byTheTest = 'the test lets this step fail'

/** A deed that fails its step for good. */
export function fail(): never {
  throw new EvhaError({
    kind: 'failed',
    message: byTheTest,
    changedAnything: 'no',
    retryable: false,
    hint: '',
  })
}

export const withoutPrecheck: Part = () => ({ precheck: () => Promise.resolve() })

/** Changes the steps of every procedure. The returned function puts them back. */
export function install(parts: Parts): () => void {
  const unknown = Object.keys(parts).filter((name) => !procedures.some(({ steps }) => name in steps))
  if (unknown.length > 0) throw new Error(`no procedure has a step ${unknown.join(', ')}`)
  const kept = procedures.map((procedure) => [procedure, procedure.steps] as const)
  for (const [procedure, steps] of kept) Object.assign(procedure, { steps: changed(steps, parts) })
  return () => {
    for (const [procedure, steps] of kept) Object.assign(procedure, { steps })
  }
}

const changed = (steps: Steps, parts: Parts): Steps =>
  Object.fromEntries(
    Object.entries(steps).map(([name, step]) => [name, { ...step, ...parts[name]?.(step) } as AnyStep]),
  )
