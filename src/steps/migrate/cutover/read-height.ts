import { offlineHeight } from '../../../chain/offline-height.ts'
import { stuck } from '../../../step/run-command.ts'
import { fact, type Host } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

/**
 * Asks a store for N, and throws if the stop named another one. Opening a database rewrites its files, so evha asks a proved
 * copy on a host that runs nothing before the decision. The source's own store stays as the stop left it.
 */
export async function seeHeight(context: MigrationContext, resting: readonly Host[]): Promise<void> {
  const { height } = fact(context, 'stopSource')
  const { equal } = fact(context, 'proveEqual')
  const copy = resting.findLast(({ spec }) => equal.includes(spec.name))
  // The proof needs as many equal peers as a quorum has members, and one less is warm.
  if (copy === undefined)
    throw stuck('no idle peer has the same content, so evha cannot read the height of a copy')
  const stored = await offlineHeight(context, copy)
  if (context.dryRun || stored === height) return
  const { name } = context.source.spec
  throw stuck(
    `${name}: its last block was ${height}, but the same store on ${copy.spec.name} ends at block ${stored}`,
  )
}
