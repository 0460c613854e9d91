import { resolve } from 'node:path'
import type { Command } from 'commander'
import { startRun } from '../../run/drive/drive.ts'
import { recover } from '../../run/procedures/recover.ts'
import type { AskedRecover } from '../../steps/recover/facts.ts'
import { driveCommand } from '../drive.ts'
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
    .action((runbook: string, { lost = [] }: LostOption) =>
      act((shared) => {
        const asked: AskedRecover = { runbook: resolve(runbook) }
        return driveCommand(shared, (options) => startRun(recover, runbook, { ...options, asked, lost }))
      }),
    )
}
