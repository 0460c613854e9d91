import type { Values } from '../command-tree.ts'
import { type CompletionContext, filledIn, namesOf, single } from './places.ts'

/** The completion script for bash, from 3.2 (macOS) on. */
export function bashCompletion(places: readonly CompletionContext[]): string {
  return filledIn('completion-bash.sh', {
    commands: places.map(placeLines).join('\n'),
    options: places.flatMap(optionLines).join('\n'),
  })
}

function placeLines(place: CompletionContext): string {
  const commands = place.commands.map(({ name }) => name).join(' ')
  const options = place.options.map(({ long }) => long).join(' ')
  const values = place.arguments.map(told).join('\n')
  return `    ${single(place.path)}) commands=${single(commands)} options=${single(options)} arguments=${single(values)} ;;`
}

function optionLines(place: CompletionContext): string[] {
  return place.options.flatMap((option) => {
    if (option.value === null) return []
    const names = namesOf(option).map((name) => single(`${place.path}|${name}`))
    return [`    ${names.join(' | ')}) values=${single(told(option.value.values))} ;;`]
  })
}

const told = (values: Values) =>
  values.kind === 'words' || values.kind === 'confirm'
    ? `${values.kind} ${values.words.join(' ')}`
    : values.kind
