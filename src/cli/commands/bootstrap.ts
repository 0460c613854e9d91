import type { Command } from 'commander'
import { startRun } from '../../run/drive/drive.ts'
import { bootstrap } from '../../run/procedures/bootstrap.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha bootstrap RUNBOOK` */
export function addBootstrap(program: Command, act: Act): void {
  explain(program.command('bootstrap'), 'start a new chain on 3, 5 or 7 hosts that have none', [
    ['evha bootstrap runbook.yaml', 'prepares and tests everything, asks once, then starts every node'],
  ])
    .argument('<runbook>', 'the runbook file, as `evha init --new` writes it')
    .action((runbook: string) =>
      act((shared) => driveCommand(shared, (options) => startRun(bootstrap, runbook, options))),
    )
}
