import { type Command, Option } from 'commander'
import { type EvhaError, usage } from '../../base/errors.ts'
import { askHostsOf } from '../../operate/check/of-run.ts'
import { explainRun, explainState } from '../../run/report/explain.ts'
import { widthOf } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { explainText } from '../../ui/text/explain.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act } from '../result.ts'

/** `evha explain [RUN]` */
export function addExplain(program: Command, act: Act): void {
  explain(
    program.command('explain'),
    'show the current producer, the effect of losing a host, and the next command',
    [
      ['evha explain', 'explain the newest run; exits with 6 if its cluster makes no block'],
      ['evha explain --state gate.commit', 'explain any state of a migration; `evha graph` lists them'],
      ['evha explain --json', 'the same as JSON'],
    ],
  )
    .argument('[run]', 'the id of a run (default: the newest)')
    .addOption(new Option('--state <state>', 'explain this state of a migration instead of a run'))
    .action((run: string | undefined, { state }: { state?: string }) =>
      act(async (shared) => {
        if (run !== undefined && state !== undefined) throw eitherOr()
        const told =
          state === undefined
            ? explainRun(shared.stateDir, run, await askHostsOf(shared.stateDir, run))
            : explainState(state)
        const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
        return {
          // As `check` ends.
          exitCode: told.producing?.state === 'down' ? 6 : 0,
          json: jsonOf('explanation', told),
          text: explainText(told, palette, widthOf(process.stdout)),
        }
      }),
    )
}

function eitherOr(): EvhaError {
  return usage(
    'a run and a state were given, but evha explains only one of them',
    'type `evha explain RUN`, or `evha explain --state STATE`',
  )
}
