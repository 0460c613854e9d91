import type { Command } from 'commander'
import { usage } from '../../base/errors.ts'
import { isPlanFile, readPlan } from '../../operate/plan/plan-file.ts'
import { startPlanned } from '../../operate/plan/start-planned.ts'
import type { DriveOptions } from '../../run/api.ts'
import { startRun } from '../../run/drive/drive.ts'
import { migration } from '../../run/procedures/migrate.ts'
import { driveCommand } from '../drive.ts'
import { type DryRunOption, dryRunOption } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'
import { dryRun } from './plan.ts'

interface Options extends DryRunOption {
  readonly rehearsal?: string
  readonly waiveRehearsal?: string
}

/** `evha migrate RUNBOOK` */
export function addMigrate(program: Command, act: Act): void {
  explain(program.command('migrate'), 'turn the single sequencer into a cluster, step by step', [
    [
      'evha migrate runbook.yaml --rehearsal DIGEST',
      'migrate after `evha rehearse`; asks for your approval at each gate',
    ],
    ['evha migrate runbook.yaml --waive-rehearsal NAME', 'the same without a rehearsal'],
    ['evha migrate runbook.yaml --dry-run', 'inspect every host and print every command, but change nothing'],
    [
      'evha migrate plan.json --waive-rehearsal NAME',
      'follow a saved plan; refuses if it no longer fits the hosts',
    ],
  ])
    .argument('<runbook>', 'the runbook file, or a saved plan')
    .option(
      '--rehearsal <digest>',
      'the digest that `evha rehearse` printed; needed unless the runbook has `staging: true`',
    )
    .option(
      '--waive-rehearsal <name>',
      'migrate without a rehearsal, on your responsibility; the report keeps your name',
    )
    .addOption(dryRunOption())
    .action((file: string, { dryRun: isDryRun, ...written }: Options) =>
      act((shared) => {
        const rehearsal = rehearsalOf(written)
        const saved = isPlanFile(file)
        if (isDryRun === true)
          return dryRun(saved ? readPlan(file).runbook.path : file, shared, { commands: true })
        return driveCommand(shared, (given) => {
          const options = rehearsal === null ? given : { ...given, rehearsal }
          return saved ? startPlanned(file, options) : startRun(migration, file, options)
        })
      }),
    )
}

function rehearsalOf({
  rehearsal,
  waiveRehearsal,
}: Options): Exclude<DriveOptions['rehearsal'], undefined> | null {
  if (rehearsal !== undefined && waiveRehearsal !== undefined)
    throw usage('--rehearsal and --waive-rehearsal are both given', 'give one of them')
  if (rehearsal !== undefined && !/^[0-9a-f]{12,64}$/.test(rehearsal))
    throw usage(
      `--rehearsal ${rehearsal} is not a digest`,
      'give the digest that evha rehearse printed, or at least its first twelve digits',
    )
  if (waiveRehearsal !== undefined && !/^[^\p{Cc}]*\p{L}[^\p{Cc}]*$/u.test(waiveRehearsal))
    throw usage('--waive-rehearsal names nobody', 'write your name: --waive-rehearsal "Ada L."')
  if (rehearsal !== undefined) return { kind: 'named', digest: rehearsal }
  return waiveRehearsal === undefined ? null : { kind: 'waived', by: waiveRehearsal.trim() }
}
