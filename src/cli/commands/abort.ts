import type { Command } from 'commander'
import { abortRun } from '../../run/drive/drive.ts'
import { driveCommand } from '../drive.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

/** `evha abort [RUN]` */
export function addAbort(program: Command, act: Act): void {
  explain(program.command('abort'), 'go back to the single sequencer, before the point of no return', [
    ['evha abort', 'the newest run, also if it runs in another terminal'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .action((run: string | undefined) =>
      act((shared) => driveCommand(shared, (options) => abortRun(run, options))),
    )
}
