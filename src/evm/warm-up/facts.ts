import type { WarmedUp } from '../../step-kit/facts.ts'
import type { ClientContext, StepContext } from '../../step-kit/step.ts'

/** The facts that a warm-up reads. A procedure without these steps has no earlier warm-up. */
interface WarmUpFacts {
  check: NonNullable<ClientContext['facts']['check']>
  seedData: { readonly warmedUp?: WarmedUp }
  weighCutover: { readonly warmedUp?: WarmedUp }
}

export type WarmUpContext = StepContext<WarmUpFacts>
