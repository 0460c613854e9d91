import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { Described } from '../json/fields.ts'
import type { paperRunSchema } from '../json/plan.ts'
import type { Procedure } from '../procedure.ts'
import { withoutRun } from '../without-run.ts'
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
  asked: unknown,
  ask?: PassphraseOf,
): Promise<DryRun> {
  return withoutRun(loadRunbook(runbookPath), { ask }, async (context) => {
    const live = { ...context, asked }
    const seen = await procedure.steps['check']?.verify(live as never)
    if (seen?.done !== true || procedure.dryRun === undefined)
      throw notPlanned(seen?.done === false ? seen.why : `a ${procedure.noun} has no dry run`)
    const { found, readOnly } = procedure.dryRun
    const { states } = await walkDry(procedure, live, {
      readOnly,
      found: (step, facts) => (step === 'check' ? (seen.output as object) : found(step, facts)),
    })
    return { chain: context.runbook.chain, procedure: procedure.name, states }
  })
}
