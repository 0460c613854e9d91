import type { Command } from 'commander'
import { usage } from '../../base/errors.ts'
import { resumeRun } from '../../run/drive/drive.ts'
import { runbookLimits } from '../../runbook/defaults.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import { type LostOption, lostOption } from '../lost-option.ts'
import type { Act } from '../result.ts'

/** `evha resume [RUN]` */
export function addResume(program: Command, act: Act): void {
  explain(program.command('resume'), 'continue a run that was interrupted, or waits for approval', [
    ['evha resume', 'continue the newest run'],
    ['evha resume my-chain-20260131T120000-a1b2', 'continue the run with this id'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .option('--budget <seconds>', "the longest downtime to allow in a migration's next attempts")
    .addOption(lostOption('the run finishes without them'))
    .action((run: string | undefined, { lost = [], budget }: Options) =>
      act((shared) => {
        const raised = budget === undefined ? {} : { budgetSeconds: secondsIn(budget) }
        return driveCommand(shared, (options) => resumeRun(run, { ...options, lost, ...raised }))
      }),
    )
}

interface Options extends LostOption {
  readonly budget?: string
}

function secondsIn(text: string): number {
  const { budgetSecondsMax } = runbookLimits
  const seconds = Number(text)
  if (/^\d+$/.test(text) && seconds >= 1 && seconds <= budgetSecondsMax) return seconds
  throw usage(
    `--budget ${text} is not a valid downtime budget`,
    `give whole seconds from 1 to ${budgetSecondsMax}`,
  )
}
