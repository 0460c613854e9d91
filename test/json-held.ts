import { z } from 'zod'
import { type JsonName, jsonSchemas } from '../src/cli/json/schema.ts'
import { jsonForms } from './json-forms.ts'

/** The possible outputs of a typed command with --json; null when it is not a command of evha. */
export function printsOf(args: readonly string[]): readonly JsonName[] | null {
  const fits = jsonForms.filter(({ typed }) => typed.split(' ').every((word) => args.includes(word)))
  // `lock release` also matches `lock`, so the form with more words wins. `graph restart` also matches `restart`, so
  // the form whose command comes first wins.
  const at = ({ typed }: (typeof jsonForms)[number]) => args.indexOf(typed.split(' ')[0] ?? '')
  const [best] = fits.sort((a, b) => b.typed.split(' ').length - a.typed.split(' ').length || at(a) - at(b))
  return best?.prints ?? null
}

/** Throws when evha's output with --json does not match docs/dev/json.md; does nothing without --json. */
export function heldToSchema(args: readonly string[], stdout: string): void {
  if (!args.includes('--json') || stdout.trim() === '') return
  const names = printsOf(args)
  const schemas = [...(names ?? []), 'error' as const].map((name) => jsonSchemas[name])
  const isLines = args.includes('--watch') || (args[0] === 'watch' && !stdout.startsWith('{\n'))
  for (const object of isLines ? stdout.trim().split('\n') : [stdout]) {
    const tried = schemas.map((schema) => schema.safeParse(JSON.parse(object)))
    if (tried.some(({ success }) => success)) continue
    const why = tried.map(
      ({ error }, k) => `${names?.[k] ?? 'error'}: ${error ? z.prettifyError(error) : ''}`,
    )
    throw new Error(`evha ${args.join(' ')} printed what docs/dev/json.md does not say:\n${why.join('\n')}`)
  }
}
