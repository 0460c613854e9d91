import type { Command } from 'commander'
import { statusOf } from '../../run/report/report.ts'
import { widthOf } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { statusText } from '../../ui/text/status.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act } from '../result.ts'
import { watchStatus } from './watch-status.ts'

/** `evha status [RUN]` */
export function addStatus(program: Command, act: Act): void {
  explain(program.command('status'), 'show the state of a run, and what to type next', [
    ['evha status', 'show the newest run'],
    ['evha status --watch', 'follow it from another terminal, until evha stops working on it'],
    ['evha status --json', 'the same as JSON'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .option('--watch', 'follow the run until its process ends or you press Ctrl-C; does not touch the run')
    .action((run: string | undefined, { watch }: { watch?: boolean }) =>
      act(async (shared) => {
        const watched = watch === true ? (await watchStatus(shared, run)).run : run
        // The last line was printed already, and a program expects one object a line.
        if (watch === true && shared.json) return { exitCode: 0, json: null, text: '' }
        const status = statusOf(shared.stateDir, watched)
        const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
        return {
          exitCode: 0,
          json: jsonOf('status', status),
          text: statusText(status, palette, widthOf(process.stdout)),
        }
      }),
    )
}
