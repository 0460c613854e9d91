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
  explain(program.command('recover'), 'go back to a single sequencer, even if the majority is lost', [
    ['evha recover runbook.yaml', 'show which hosts answer, ask, then let one node continue alone'],
    [
      'evha recover runbook.yaml --lost node-1,node-2',
      'name the lost hosts, which evha cannot keep from starting',
    ],
  ])
    .argument('<runbook>', 'the runbook file')
    .addOption(lostOption('you must keep them off'))
    .addOption(dryRunOption())
    .action((runbook: string, { lost = [], dryRun }: LostOption & DryRunOption) =>
      act((shared) => {
        const asked: AskedRecover = { runbook: resolve(runbook) }
        return startOrDryRun(recover, runbook, { dryRun, asked, lost }, shared)
      }),
    )
}
