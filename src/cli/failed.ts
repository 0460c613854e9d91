import { EvhaError, type Failure, failureOf } from '../base/errors.ts'
import { widthOf } from '../ui/columns.ts'
import { paletteOf, wantsColour } from '../ui/style.ts'
import { failureLines } from '../ui/text/failure.ts'
import { exitCodeOf } from './exit-codes.ts'
import { jsonOf } from './json/schema.ts'
import { talk } from './output.ts'
import type { Result } from './result.ts'
import type { SharedOptions } from './shared-options.ts'

/** The context of a failure, as far as it is known. */
export interface FailedIn {
  readonly shared: Pick<SharedOptions, 'color' | 'verbose'>
  readonly run?: {
    readonly id: string
    readonly log: string
    readonly resume: string
    /** The run has changed a host, even if the failed command did not. */
    readonly hasChanged: boolean
  }
}

/** Prints the failure on stderr and makes it the command's result; always a sentence, never only a stack trace. */
export function failed(thrown: unknown, { shared, run }: FailedIn): Result {
  const expected = thrown instanceof EvhaError
  const own = expected ? failureOf(thrown) : surprise(thrown, run)
  // A command that was refused by its words did nothing, whatever the run had changed before.
  const hint = run === undefined ? own.hint : own.hint.replaceAll('`evha resume`', `\`${run.resume}\``)
  const counts = run?.hasChanged === true && own.kind !== 'usage'
  const changedAnything = counts && own.changedAnything === 'no' ? 'yes' : own.changedAnything
  const failure: Failure = { ...own, changedAnything, hint }
  const palette = paletteOf(wantsColour(process.stderr, process.env, shared.color))
  const [first = '', ...rest] = failureLines(failure, palette, widthOf(process.stderr) - 'evha: '.length)
  const lines = [`evha: ${first}`, ...rest]
  if (run !== undefined) lines.push(`  log: ${run.log}`)
  if (shared.verbose && thrown instanceof Error) lines.push(...stackLines(thrown))
  talk(lines)
  const error = run === undefined ? { error: failure } : { error: failure, run: run.id }
  return { exitCode: exitCodeOf(own), json: jsonOf('error', error), text: '' }
}

function surprise(thrown: unknown, run: FailedIn['run']): Failure {
  const failure = failureOf(thrown)
  if (run !== undefined) return { ...failure, hint: `this is a bug in evha; continue with: ${run.resume}` }
  return { ...failure, hint: 'this is a bug in evha; the same command with -v shows where' }
}

function stackLines(error: Error): string[] {
  const lines = (error.stack ?? error.message).split('\n').map((line) => `  ${line}`)
  return error.cause instanceof Error ? [...lines, '  caused by', ...stackLines(error.cause)] : lines
}
