import type { Command } from 'commander'
import { pauseRun } from '../../run/hold/from-elsewhere.ts'
import { printable } from '../../ui/printable.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act } from '../result.ts'

/** `evha pause [RUN]` */
export function addPause(program: Command, act: Act): void {
  explain(program.command('pause'), 'stop a run at its next safe point, from any terminal', [
    ['evha pause', 'pause the newest run; `evha resume` continues it'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .action((run: string | undefined) =>
      act((shared) => {
        const paused = pauseRun(shared.stateDir, run)
        const when = paused.later
          ? 'the chain is down, so the run continues until the chain makes blocks again'
          : 'it stops after the current step'
        const text = `asked ${paused.run} to stop: ${when}\nnow: ${printable(paused.says)}\n`
        return {
          exitCode: 0,
          json: jsonOf('paused', paused),
          text,
          last: ['watch it stop: evha status --watch', 'continue: evha resume'],
        }
      }),
    )
}
