import { planProcedure } from '../run/plan/plan-procedure.ts'
import type { Procedure } from '../run/procedure.ts'
import { widthOf } from '../ui/columns.ts'
import { paletteOf, wantsColour } from '../ui/style.ts'
import { terminalPassphrase } from '../ui/terminal/passphrase.ts'
import { commandsText, dryRunText } from '../ui/text/plan.ts'
import { jsonOf } from './json/schema.ts'
import type { Result } from './result.ts'
import type { SharedOptions } from './shared-options.ts'

/** The dry run of a procedure other than the migration. */
export async function printDryRun(
  procedure: Procedure,
  runbook: string,
  asked: unknown,
  shared: SharedOptions,
): Promise<Result> {
  const { stdin, stderr, stdout, env } = process
  const closing = new AbortController().signal
  const ask = terminalPassphrase({ ...shared, stdin, stderr, env, closing })
  const planned = await planProcedure(procedure, runbook, asked, ask)
  const palette = paletteOf(wantsColour(stdout, env, shared.color))
  return {
    exitCode: 0,
    json: jsonOf('paperRun', planned),
    text: [dryRunText(planned, widthOf(stdout), palette), commandsText(planned, palette)].join('\n'),
    last: ['nothing was changed'],
  }
}
