import type { MigrationContext } from '../facts.ts'

/** Run directory of the process that holds the lock of the source's store from stop to decision. */
export const storeLockDir = (context: MigrationContext) =>
  `${context.source.spec.paths.evha}/runs/${context.run}/guard.${context.attempt}`
