import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { DriveOptions } from '../../run/api.ts'
import type { Described } from '../../run/json/fields.ts'
import type { paperRunSchema } from '../../run/json/plan.ts'
import { refuseOtherKind } from '../../run/other-kind.ts'
import type { Procedure } from '../../run/procedure.ts'
import { refuseUnknownHosts } from '../../run/state/lost-hosts.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { loadRunbook } from '../../runbook/load.ts'
import { notPlanned, walkDry } from './dry-run.ts'

/** A procedure in a dry run: what it would do, state by state. */
export type DryRun = Described<typeof paperRunSchema>

/**
 * Inspects the real hosts, then walks through the procedure in a dry run; changes nothing. Throws EvhaError as its first
 * step does.
 */
export async function planProcedure(
  procedure: Procedure,
  runbookPath: string,
  { asked = null, lost }: Pick<DriveOptions, 'asked' | 'lost'>,
  ask?: PassphraseOf,
): Promise<DryRun> {
  const { dryRun } = procedure
  if (dryRun === undefined) throw notPlanned(`a ${procedure.noun} has its own plan`)
  const runbook = loadRunbook(runbookPath)
  refuseOtherKind(procedure, runbook)
  refuseUnknownHosts(runbook, lost)
  return withoutRun(runbook, { ask }, async (context) => {
    const { states } = await walkDry(procedure, { ...context, asked }, dryRun)
    return { chain: context.runbook.chain, procedure: procedure.name, states }
  })
}
