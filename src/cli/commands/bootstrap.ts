import type { Command } from 'commander'
import { bootstrap } from '../../run/procedures/bootstrap.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha bootstrap RUNBOOK` */
export function addBootstrap(program: Command, act: Act): void {
  explain(program.command('bootstrap'), 'start a new chain as a cluster of 3, 5 or 7 hosts', [
    ['evha bootstrap runbook.yaml', 'prepare and test the hosts, ask once, then start all nodes'],
  ])
    .argument('<runbook>', 'the runbook file, as `evha init --new` writes it')
    .addOption(dryRunOption())
    .action((runbook: string, { dryRun }: DryRunOption) =>
      act((shared) => startOrDryRun(bootstrap, runbook, { dryRun }, shared)),
    )
}
