import type { Command } from 'commander'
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

/** Writes a command's help: its sentence, examples, usage and options, and the exit codes at the end. */
export function explain(command: Command, sentence: string, examples: readonly Example[]): Command {
  const width = Math.max(...examples.map(([line]) => line.length))
  const lines = examples.map(([line, what]) => `  ${line.padEnd(width)}  ${what}`.trimEnd())
  return describe(command, sentence, examples)
    .addHelpText('before', `${fullName(command)}: ${sentence}\n\nExamples:\n${lines.join('\n')}\n`)
    .addHelpText('after', `\n${exitCodeTable()}`)
}

/** The help of evha itself: one line for each command, by group. It fits two screens. */
export function overview(program: Command, manual: string): string {
  const width = Math.max(...program.commands.map((one) => one.name().length))
  const lines = program.commands.flatMap((one, at, all) => [
    ...(one.helpGroup() === all[at - 1]?.helpGroup() ? [] : ['', `${one.helpGroup()}:`]),
    `  ${one.name().padEnd(width)}  ${one.summary()}`,
  ])
  return [
    `evha: ${program.summary()}`,
    'Begin with `evha init`, or try it on this machine with `evha lab up`.',
    ...lines,
    '',
    '`evha COMMAND --help` shows examples, options and exit codes.',
    '`evha --version` prints the version.',
    `The manual: ${manual}\n`,
  ].join('\n')
}

/** `evha lab up` */
export function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`
}
