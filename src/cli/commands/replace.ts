import type { Command } from 'commander'
import { replace } from '../../run/procedures/replace.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha replace RUNBOOK` */
export function addReplace(program: Command, act: Act): void {
  explain(program.command('replace'), 'add, remove or exchange members, as the runbook lists them', [
    [
      'evha replace runbook.yaml',
      'show who joins and who leaves, ask once, then switch; the chain is down for some seconds',
    ],
  ])
    .argument('<runbook>', 'the runbook file, with the new list of nodes')
    .addOption(dryRunOption())
    .action((runbook: string, { dryRun }: DryRunOption) =>
      act((shared) => startOrDryRun(replace, runbook, { dryRun }, shared)),
    )
}
