import type { Command } from 'commander'
import { replace } from '../../run/procedures/replace.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha replace RUNBOOK` */
export function addReplace(program: Command, act: Act): void {
  explain(program.command('replace'), 'give a running cluster the members that the runbook names', [
    [
      'evha replace runbook.yaml',
      'shows who comes and who leaves, asks once, then all members switch at once',
    ],
  ])
    .argument('<runbook>', 'the runbook file, with the nodes as they are to be')
    .addOption(dryRunOption())
    .action((runbook: string, { dryRun }: DryRunOption) =>
      act((shared) => startOrDryRun(replace, runbook, { dryRun }, shared)),
    )
}
