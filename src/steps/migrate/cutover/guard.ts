import type { StepContext } from '../../shared/step.ts'

/** Run directory of the guard that holds the source's store from stop to decision. */
export const guardDir = (context: StepContext) =>
  `${context.source.spec.paths.evha}/runs/${context.run}/guard.${context.attempt}`
