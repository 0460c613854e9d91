import type { Command } from 'commander'
import { abortRun } from '../../run/drive/drive.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import { type LostOption, lostOption } from '../lost-option.ts'
import type { Act } from '../result.ts'

/** `evha abort [RUN]` */
export function addAbort(program: Command, act: Act): void {
  explain(program.command('abort'), 'cancel a run, and undo its changes', [
    [
      'evha abort',
      'cancel the newest run, even one in another terminal; a migration goes back to the single sequencer',
    ],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .addOption(
      lostOption('name them to abort a migration without them, or to leave out a host that still answers'),
    )
    .action((run: string | undefined, { lost = [] }: LostOption) =>
      act((shared) => driveCommand(shared, (options) => abortRun(run, { ...options, lost }))),
    )
}
