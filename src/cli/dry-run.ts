import { Option } from 'commander'
import { type DryRun, planProcedure } from '../operate/plan/plan-procedure.ts'
import type { PassphraseOf } from '../remote/ssh/target.ts'
import type { DriveOptions } from '../run/api.ts'
import { startRun } from '../run/drive/drive.ts'
import type { Procedure } from '../run/procedure.ts'
import { widthOf } from '../ui/columns.ts'
import { paletteOf, wantsColour } from '../ui/style.ts'
import { terminalPassphrase } from '../ui/terminal/passphrase.ts'
import { commandsText, dryRunText } from '../ui/text/plan.ts'
import { driveCommand } from './drive.ts'
import { jsonOf } from './json/schema.ts'
import type { Result } from './result.ts'
import type { SharedOptions } from './shared-options.ts'

/** The parsed `--dry-run`. */
export interface DryRunOption {
  readonly dryRun?: boolean
}

/** `--dry-run`, the same for every procedure. */
export const dryRunOption = (): Option =>
  new Option('--dry-run', 'print the commands that would run on each host, and change nothing')

/** Begins a procedure other than the migration, or prints its dry run. */
export function startOrDryRun(
  chosen: Procedure | ((ask: PassphraseOf | undefined) => Promise<Procedure>),
  runbook: string,
  { dryRun, ...given }: { readonly dryRun: boolean | undefined } & Pick<DriveOptions, 'asked' | 'lost'>,
  shared: SharedOptions,
): Promise<Result> {
  const procedure = (ask: PassphraseOf | undefined) => (typeof chosen === 'function' ? chosen(ask) : chosen)
  if (dryRun === true)
    return printDryRun(shared, async (ask) => planProcedure(await procedure(ask), runbook, given, ask))
  return driveCommand(shared, async (options) =>
    startRun(await procedure(options.passphraseOf), runbook, { ...options, ...given }),
  )
}

/** The result of a command with `--dry-run`. */
export async function printDryRun(
  shared: SharedOptions,
  plan: (ask: PassphraseOf | undefined) => Promise<DryRun>,
): Promise<Result> {
  const { stdin, stderr, stdout, env } = process
  const closing = new AbortController().signal
  const ask = terminalPassphrase({ ...shared, stdin, stderr, env, closing })
  const planned = await plan(ask)
  const palette = paletteOf(wantsColour(stdout, env, shared.color))
  return {
    exitCode: 0,
    json: jsonOf('paperRun', planned),
    text: [dryRunText(planned, widthOf(stdout), palette), commandsText(planned, palette)].join('\n'),
    last: ['nothing was changed'],
  }
}
