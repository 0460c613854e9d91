import { usage } from '../../base/errors.ts'
import type { StepName } from '../../base/names.ts'
import { advance, ignores, viewOf } from '../../machine/decider.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { commandOn } from '../../run/command-on.ts'
import { noRollbackFrom } from '../../run/no-rollback.ts'
import type { DryRunAssumptions } from '../../run/procedure.ts'
import { procedureIn } from '../../run/procedures/procedure-in.ts'
import { currentRun } from '../../run/state/other-runs.ts'
import { readRun, snapshotOf } from '../../run/state/rebuild.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { walkDry } from './dry-run.ts'
import type { DryRun } from './plan-procedure.ts'

const assumptions: DryRunAssumptions = {
  inspected: new Set<StepName>(['weighRollback']),
  readOnly: new Set(),
  found: (step) => (step === 'restoreBest' ? { height: 0 } : undefined),
}

/** Inspects the hosts as the gate of a rollback does, then walks through it in a dry run; changes neither host nor journal. */
export async function planRollback(
  stateDir: string,
  wanted: string | undefined,
  ask?: PassphraseOf,
): Promise<DryRun> {
  const stored = readRun(currentRun(stateDir, wanted))
  const { run } = stored.files
  const procedure = procedureIn(stored.records)
  const now = snapshotOf(stored)
  const view = viewOf(now)
  const isAtGate = view.gate === 'rollback'
  if (view.within === 'rollback' && !isAtGate)
    throw usage(
      `the rollback has begun, so it has no dry run: ${view.says}`,
      `\`${commandOn('resume', run, stateDir)}\` continues it`,
    )
  if (!isAtGate && ignores(now, { type: 'ROLLBACK' })) throw noRollbackFrom(view, procedure)
  const from = isAtGate ? now : advance(now, { type: 'ROLLBACK' })
  return withoutRun(stored.runbook, { ask }, async (context) => {
    const { states } = await walkDry(procedure, { ...context, run }, assumptions, from)
    return { chain: stored.runbook.chain, procedure: 'rollback', states }
  })
}
