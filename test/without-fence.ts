import { handed } from '../src/steps/migrate/cutover/handovers.ts'
import { storeLockDir } from '../src/steps/migrate/cutover/store-lock.ts'
import type { MigrationContext, MigrationSteps } from '../src/steps/migrate/facts.ts'
import { steps } from '../src/steps/migrate/steps.ts'

/** Ends the process that holds the lock of the store, as a reboot of the host would. */
export const unlockStore = (context: MigrationContext): Promise<void> =>
  context.ops.killDetached(context.source.remote, storeLockDir(context))

const fencedFor =
  <T>(work: (context: MigrationContext) => Promise<T>) =>
  async (context: MigrationContext): Promise<T> => {
    await steps.fence.apply(context)
    return work(context).finally(() => steps.unfence.apply(context))
  }

/** Parts of a migration's steps with which the fence is up only while evha looks at it: permit, key and lock. */
export const withoutFence: { readonly [K in keyof MigrationSteps]?: Partial<MigrationSteps[K]> } = {
  fence: {
    precheck: () => Promise.resolve(),
    apply: () => Promise.resolve(undefined),
    verify: fencedFor((context) => steps.fence.verify(context)),
  },
  stopSource: {
    apply: fencedFor(async (context) => {
      const stopped = await steps.stopSource.apply(context)
      await handed.refusal.peek(context)
      return stopped
    }),
  },
  weighCommit: { verify: fencedFor((context) => steps.weighCommit.verify(context)) },
  decide: { apply: fencedFor((context) => steps.decide.apply(context).finally(() => unlockStore(context))) },
}
