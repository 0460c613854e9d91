import type { OptionShape, Values } from '../command-tree.ts'
import { type CompletionContext, filledIn, namesOf } from './places.ts'

/** The completion script for fish. */
export function fishCompletion(places: readonly CompletionContext[]): string {
  return filledIn('completion.fish', {
    valued: valued(places),
    commands: places.flatMap(({ path }) => (path === '' ? [] : [quoted(path)])).join(' '),
    completions: places.flatMap(placeLines).join('\n'),
  })
}

function placeLines(place: CompletionContext): string[] {
  const at = `-n ${quoted(`__evha_at ${quoted(place.path)}`)}`
  const first = `-n ${quoted(`__evha_at ${quoted(place.path)} 0`)}`
  return [
    ...place.commands.map(
      ({ name, summary }) => `complete -c evha ${first} -a ${name} -d ${quoted(summary)}`,
    ),
    ...place.options.map(
      (option) => `complete -c evha ${at} ${optionWords(option)} -d ${quoted(option.summary)}`,
    ),
    ...place.arguments.flatMap((values, i) => {
      const words = valueWords(values)
      return words === ''
        ? []
        : [`complete -c evha -n ${quoted(`__evha_at ${quoted(place.path)} ${i}`)} ${words}`]
    }),
  ]
}

function optionWords({ short, long, value }: OptionShape): string {
  const names = [...(short === null ? [] : [`-s ${short.slice(1)}`]), `-l ${long.slice(2)}`]
  return [
    ...names,
    ...(value === null ? [] : [value.values.kind === 'files' ? '-r' : '-x', valueWords(value.values)]),
  ]
    .join(' ')
    .trimEnd()
}

function valueWords(values: Values): string {
  switch (values.kind) {
    case 'words':
    case 'confirm':
      return `-a ${quoted(values.words.join(' '))}`
    case 'runs':
      return "-a '(__evha_runs)'"
    case 'files':
      return '-F'
    case 'directories':
      return "-a '(__fish_complete_directories)'"
    case 'anything':
      return ''
  }
}

/** Options with a value, each with its command. */
const valued = (places: readonly CompletionContext[]) =>
  places
    .flatMap((place) =>
      place.options.flatMap((option) =>
        option.value === null ? [] : namesOf(option).map((name) => quoted(`${place.path}|${name}`)),
      ),
    )
    .join(' ')

/** fish needs a backslash before a backslash or a quote inside single quotes. */
const quoted = (text: string) => `'${text.replace(/[\\']/g, (sign) => `\\${sign}`)}'`
