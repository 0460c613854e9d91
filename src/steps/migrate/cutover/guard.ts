import type { MigrationContext } from '../facts.ts'

/** Run directory of the guard that holds the source's store from stop to decision. */
export const guardDir = (context: MigrationContext) =>
  `${context.source.spec.paths.evha}/runs/${context.run}/guard.${context.attempt}`
