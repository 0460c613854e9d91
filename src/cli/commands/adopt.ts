import type { Command } from 'commander'
import { adoptRun } from '../../run/drive/adopt.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha adopt RUNBOOK [RUN]` */
export function addAdopt(program: Command, act: Act): void {
  explain(program.command('adopt'), 'take over a run that another workstation began', [
    ['evha adopt runbook.yaml', 'fetch the newest run from the hosts, and continue it'],
    ['evha adopt runbook.yaml my-chain-20260131T120000-a1b2', 'take over the run with this id'],
  ])
    .argument('<runbook>', 'the runbook of the run; its logins and hooks may differ from the original')
    .argument('[run]', 'the id of a run, or its last characters (default: the newest)')
    .action((runbook: string, run: string | undefined) =>
      act((shared) => driveCommand(shared, (options) => adoptRun(runbook, run, options))),
    )
}
