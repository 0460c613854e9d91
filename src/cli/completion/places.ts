import { shellFile } from '../../base/shell-files.ts'
import { type CommandShape, everyCommand, type OptionShape, type Values } from '../command-tree.ts'

/** What may follow the words of a command. */
export interface CompletionContext {
  /** The command's words joined by a space; empty for evha itself. */
  readonly path: string
  readonly commands: readonly { readonly name: string; readonly summary: string }[]
  /** Its own and the shared ones. */
  readonly options: readonly OptionShape[]
  /** The possible values of its arguments, in order. */
  readonly arguments: readonly Values[]
}

/** Options that only evha itself accepts, not its commands. */
const onlyAlone = ['--version']

/** Every place of a command line, from the tree. */
export function placesOf(tree: CommandShape): CompletionContext[] {
  const shared = tree.options.filter(({ long }) => !onlyAlone.includes(long))
  return everyCommand(tree).map((command) => {
    const own = command.options
    const known = new Set(own.map(({ long }) => long))
    return {
      path: command.path.join(' '),
      commands: command.commands.map(({ path, summary }) => ({ name: path.at(-1) ?? '', summary })),
      options: [...own, ...shared.filter(({ long }) => !known.has(long))],
      arguments: command.arguments.map(({ values }) => values),
    }
  })
}

/** `--html`, or `-v` and `--verbose` */
export const namesOf = ({ short, long }: OptionShape): string[] => (short === null ? [long] : [short, long])

/** A word for the shells, in single quotes. */
export const single = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`

/** A completion's file with each part in place of its `{{name}}` or its line `# {{name}}`. */
export const filledIn = (file: string, parts: Readonly<Record<string, string>>): string =>
  shellFile(file)
    .replace(/^# shellcheck .*\n/, '')
    .replace(/(?:^# )?\{\{(\w+)\}\}/gm, (hole, name: string) => parts[name] ?? hole)
