import type { Command } from 'commander'
import { runsIn } from '../../run/report/runs.ts'
import { widthOf } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { runsText } from '../../ui/text/runs.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act } from '../result.ts'

/** `evha runs` */
export function addRuns(program: Command, act: Act): void {
  explain(program.command('runs'), 'list the runs on this workstation, the newest first', [
    [
      'evha runs',
      "show each run's kind, state and start time; `evha status RUN` and `evha report RUN` say more",
    ],
  ]).action(() =>
    act((shared) => {
      const runs = runsIn(shared.stateDir)
      const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
      return {
        exitCode: 0,
        json: jsonOf('runs', { runs }),
        text: runsText(runs, widthOf(process.stdout), palette),
      }
    }),
  )
}
