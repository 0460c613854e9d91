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
  explain(program.command('resume'), 'continue an interrupted run', [
    ['evha resume', 'the newest run'],
    ['evha resume my-chain-20260131T120000-a1b2', 'that run'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .option('--budget <seconds>', 'the longest downtime for the next attempts of a migration')
    .addOption(lostOption('the run ends without them'))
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
  throw usage(`--budget ${text} is no budget`, `give whole seconds from 1 to ${budgetSecondsMax}`)
}
