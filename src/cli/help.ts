import type { Command } from 'commander'
import { twoColumns, usualWidth, widthOf, wrap } from '../ui/columns.ts'
import { exitCodeTable } from './exit-codes.ts'

export type Example = readonly [command: string, what: string]

const told = new WeakMap<Command, readonly Example[]>()

/** The examples in a command's help. */
export const examplesOf = (command: Command): readonly Example[] => told.get(command) ?? []

/** Keeps a command's sentence and examples for the overview and the man page. */
export function describe(command: Command, sentence: string, examples: readonly Example[]): Command {
  told.set(command, examples)
  return command.summary(sentence)
}

/** Help is read in a pager too, so it is also wrapped for a pipe. */
export function helpWidth(isError = false): number {
  const stream = isError ? process.stderr : process.stdout
  return stream.isTTY ? widthOf(stream) : usualWidth
}

/** Writes a command's help: its sentence, examples, usage and options, and the exit codes at the end. */
export function explain(command: Command, sentence: string, examples: readonly Example[]): Command {
  const head = (width: number) => [
    ...wrap(`${fullName(command)}: ${sentence}`, width),
    '',
    'Examples:',
    ...exampleLines(examples, width),
  ]
  return describe(command, sentence, examples)
    .addHelpText('before', ({ error }) => `${head(helpWidth(error)).join('\n')}\n`)
    .addHelpText('after', ({ error }) => `\n${exitCodeTable(helpWidth(error))}`)
}

/** With less room than this beside the commands, their sentences stand below them. */
const narrowestSentence = 28

/** A command is there to be copied, so it is never wrapped. */
function exampleLines(examples: readonly Example[], width: number): string[] {
  if (examples.every(([line]) => `  ${line}  `.length + narrowestSentence <= width))
    return twoColumns(examples, width)
  return examples.flatMap(([line, what]) => [
    `  ${line}`,
    ...(what === '' ? [] : twoColumns([['', what]], width, '    ')),
  ])
}

/** The three words of evha's own that the help cannot do without. */
export const terms =
  'A runbook is the YAML file that names your chain and its hosts. A run is one migration, restart or other procedure. A gate is a point at which a run waits for your approval.'

/** The help of evha itself: one line for each command, by group. */
export function overview(program: Command, manual: string, width: number): string {
  const nameWidth = Math.max(...program.commands.map((one) => one.name().length))
  const lines = program.commands.flatMap((one, at, all) => [
    ...(one.helpGroup() === all[at - 1]?.helpGroup() ? [] : ['', `${one.helpGroup()}:`]),
    ...twoColumns([[one.name().padEnd(nameWidth), one.summary()]], width),
  ])
  return [
    ...wrap(`evha: ${program.summary()}`, width),
    ...wrap('Begin with `evha init`, or try it on this machine with `evha lab up`.', width),
    ...lines,
    '',
    ...wrap(terms, width),
    ...wrap('`evha COMMAND --help` shows examples, options and exit codes.', width),
    '`evha --version` prints the version.',
    `The manual: ${manual}\n`,
  ].join('\n')
}

/** `evha lab up` */
export function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`
}
