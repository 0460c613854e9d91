import type { Values } from '../command-tree.ts'
import { type CompletionContext, filledIn, namesOf, single } from './places.ts'

/** The completion script for zsh. */
export function zshCompletion(places: readonly CompletionContext[]): string {
  return filledIn('completion.zsh', {
    commands: places.map(placeLines).join('\n'),
    options: places.flatMap(optionLines).join('\n'),
  })
}

function placeLines(place: CompletionContext): string {
  const commands = place.commands.map(({ name, summary }) => described(name, summary))
  const options = place.options.map(({ long, summary }) => described(long, summary))
  const values = place.arguments.map((one) => single(told(one)))
  return `    (${single(place.path)}) commands=(${commands.join(' ')}) options=(${options.join(' ')}) arguments=(${values.join(' ')}) ;;`
}

function optionLines(place: CompletionContext): string[] {
  return place.options.flatMap((option) => {
    const { value } = option
    if (value === null) return []
    const names = namesOf(option).map((name) => `(${single(`${place.path}|${name}`)}) `)
    return names.map((name) => `    ${name}values=(${told(value.values)}) ;;`)
  })
}

/** `name:description`; a colon in the name would end the name. */
const described = (name: string, summary: string) => single(`${name.replaceAll(':', '\\:')}:${summary}`)

const told = (values: Values) =>
  values.kind === 'words' || values.kind === 'confirm'
    ? `${values.kind} ${values.words.join(' ')}`
    : values.kind
