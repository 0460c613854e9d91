import type { Command } from 'commander'
import { planRollback } from '../../operate/plan/plan-rollback.ts'
import { rollbackRun } from '../../run/drive/drive.ts'
import { driveCommand } from '../drive.ts'
import { type DryRunOption, dryRunOption, printDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha rollback [RUN]` */
export function addRollback(program: Command, act: Act): void {
  explain(program.command('rollback'), 'undo a migration whose cluster runs, until you finish it', [
    ['evha rollback', 'ask once, then go back to the single sequencer'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .addOption(dryRunOption())
    .action((run: string | undefined, { dryRun }: DryRunOption) =>
      act((shared) =>
        dryRun === true
          ? printDryRun(shared, (ask) => planRollback(shared.stateDir, run, ask))
          : driveCommand(shared, (options) => rollbackRun(run, options)),
      ),
    )
}
