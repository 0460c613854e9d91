import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

/** `src`, or `dist` in the built evha, where script/bundle.mjs copies the files. */
const top = join(import.meta.dirname, '..')
const sourcing = /^\. ([\w-]+\.sh)$/gm
const syncsFile = /(^|[\s;&|({])sync (?!-[df] )/
const positional = /(?:^| )(\w+)=\$(?:(\d)|\{(\d+)\})(?= |$)/g

let files: ReadonlyMap<string, string> | undefined
const programs = new Map<string, { readonly text: string; readonly params: readonly string[] }>()

/** A shell file of `src` as it is written. All files are read at once, so that an upgrade cannot mix two versions. */
export function shellFile(name: string): string {
  files ??= new Map(
    readdirSync(top, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.(sh|zsh|fish|lua)$/.test(path))
      .map((path) => [basename(path), readFileSync(join(top, path), 'utf8')]),
  )
  const text = files.get(name)
  if (text === undefined) throw new Error(`evha has no shell file ${name}`)
  return text
}

/** The text with the code of each library in place of its line `. library.sh`, because no library is on the host. */
export function withLibraries(text: string): string {
  const code = inlined(text, new Set())
  if (!syncsFile.test(code)) return code
  const narrowSync = codeOf('narrow-sync.sh')
  return code.includes(narrowSync) ? code : `${narrowSync}\n${code}`
}

const inlined = (text: string, included: Set<string>): string =>
  text.replace(sourcing, (_, name: string) =>
    included.has(name) ? '' : inlined(codeOf(name), included.add(name)),
  )

const codeOf = (name: string): string =>
  shellFile(name)
    .replace(/^(\s*#.*|set -eu|)(\n|$)/gm, '')
    .trim()

/** A file's code as hosts get it, and its parameters: the `name=$1 other=$2` of its first lines, in their order. */
export function shellProgram(name: string): { readonly text: string; readonly params: readonly string[] } {
  const known = programs.get(name)
  if (known !== undefined) return known
  const params: string[] = []
  for (const line of codeOf(name).replace(sourcing, '').split('\n')) {
    if (line.replace(positional, '') !== '') break
    for (const [, param = '', digit, digits] of line.matchAll(positional))
      params[Number(digit ?? digits) - 1] = param
  }
  const program = { text: withLibraries(codeOf(name)), params }
  programs.set(name, program)
  return program
}
