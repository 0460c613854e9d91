import type { Command } from 'commander'
import { adoptRun } from '../../run/drive/adopt.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha adopt RUNBOOK [RUN]` */
export function addAdopt(program: Command, act: Act): void {
  explain(program.command('adopt'), "continue a run of another workstation, from the hosts' journal", [
    ['evha adopt runbook.yaml', 'the newest run'],
    ['evha adopt runbook.yaml my-chain-20260131T120000-a1b2', 'that run'],
  ])
    .argument('<runbook>', 'the runbook of the run; its logins and hooks may differ')
    .argument('[run]', 'the id of a run, or its end (default: the newest)')
    .action((runbook: string, run: string | undefined) =>
      act((shared) => driveCommand(shared, (options) => adoptRun(runbook, run, options))),
    )
}
