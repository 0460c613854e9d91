import { resolve } from 'node:path'
import type { Command } from 'commander'
import { recover } from '../../run/procedures/recover.ts'
import type { AskedRecover } from '../../steps/recover/facts.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import { type LostOption, lostOption } from '../lost-option.ts'
import type { Act } from '../result.ts'

/** `evha recover RUNBOOK` */
export function addRecover(program: Command, act: Act): void {
  explain(program.command('recover'), 'go from a cluster back to one sequencer, also without a quorum', [
    ['evha recover runbook.yaml', 'shows which hosts answer, asks, then one node continues alone'],
    ['evha recover runbook.yaml --lost node-1,node-2', 'names the hosts that evha cannot fence'],
  ])
    .argument('<runbook>', 'the runbook file')
    .addOption(lostOption('they must stay off'))
    .addOption(dryRunOption())
    .action((runbook: string, { lost = [], dryRun }: LostOption & DryRunOption) =>
      act((shared) => {
        const asked: AskedRecover = { runbook: resolve(runbook) }
        return startOrDryRun(recover, runbook, { dryRun, asked, lost }, shared)
      }),
    )
}
