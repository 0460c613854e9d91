import type { Command } from 'commander'
import { abortRun } from '../../run/drive/drive.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import { type LostOption, lostOption } from '../lost-option.ts'
import type { Act } from '../result.ts'

/** `evha abort [RUN]` */
export function addAbort(program: Command, act: Act): void {
  explain(program.command('abort'), 'end a run and undo it; a migration goes back to one sequencer', [
    ['evha abort', 'the newest run, also if it runs in another terminal'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .addOption(lostOption('needed for a migration, and for a host that still answers'))
    .action((run: string | undefined, { lost = [] }: LostOption) =>
      act((shared) => driveCommand(shared, (options) => abortRun(run, { ...options, lost }))),
    )
}
