import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

const root = resolve(import.meta.dirname, '..')

/** A command on a page. */
export interface Documented {
  /** The page, relative to the project. */
  readonly page: string
  /** `evha`, or a script of this project. */
  readonly program: string
  readonly words: readonly string[]
  /** True in a code block, which can be typed as it is; a sentence may leave out arguments. */
  readonly whole: boolean
}

/** Every command that README, docs, ARCHITECTURE and CHANGELOG name. */
export function documentedEverywhere(): Documented[] {
  const pages = readdirSync(root).filter((name) => name.endsWith('.md'))
  return [...pages, ...filesBelow('docs', '.md')].flatMap(commandsOf)
}

/** Every file below a directory of the project with this ending, relative to the project. */
export const filesBelow = (directory: string, end: string): string[] =>
  readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(end))
    .map((name) => join(directory, name))
    .sort()

/** The words of a command as help shows them. */
export const wordsOf = (line: string): string[] =>
  line
    .replace(/\s#.*$/, '')
    .split(/ (?:[|>]|&&|>>) |\)/)[0]
    ?.trim()
    .split(/\s+/)
    .slice(1) ?? []

function commandsOf(page: string): Documented[] {
  const text = readFileSync(join(root, page), 'utf8')
  // evha's own output is a recording, wrapped by a terminal.
  const written = text.replace(/<!-- recorded [\s\S]*?<!-- end -->/g, '')
  const blocks = [...written.matchAll(/^```\w*\n([\s\S]*?)^```/gm)].map(([, block = '']) => block)
  const indented = [...written.replace(/^```[\s\S]*?^```/gm, '').matchAll(/^ {4}(\S.*)$/gm)]
  const typed = [
    ...blocks
      .join('\n')
      .replaceAll(/\\\n\s*/g, ' ')
      .split('\n'),
    ...indented.map(([, line = '']) => line),
  ]
  const spans = [...written.replace(/^```[\s\S]*?^```/gm, '').matchAll(/`([^`\n]+)`/g)].map(
    ([, span = '']) => span,
  )
  return [
    ...typed.flatMap((line) => commandIn(page, line, true)),
    ...spans.flatMap((span) => commandIn(page, span, false)),
  ]
}

function commandIn(page: string, line: string, whole: boolean): Documented[] {
  const found = /(?:^\s*|<\(|\| |: |within )(evha|node dist\/cli\/main\.js|script\/[\w-]+)(?= |$|`)(.*)/.exec(
    line,
  )
  if (found === null) return []
  const [, program = '', rest = ''] = found
  return [
    {
      page,
      program: program.startsWith('node') ? 'evha' : program,
      words: wordsOf(`x${rest}`),
      whole,
    },
  ]
}

/** The commands that the README and the manual have in code blocks, as they are written. */
export const recipes = (): string[] =>
  ['README.md', ...filesBelow('docs', '.md').filter((page) => !page.includes('/dev/'))]
    .flatMap(commandsOf)
    .flatMap(({ program, words, whole }) => (whole && program === 'evha' ? [`evha ${words.join(' ')}`] : []))

/** The words of one of them after `evha`, with the test's own values in place of the examples. */
export function recipe(line: string, values: Readonly<Record<string, string>> = {}): string[] {
  if (!recipes().includes(line)) throw new Error(`the manual has no recipe \`${line}\``)
  return wordsOf(line).map((word) => values[word] ?? word)
}

/** The first block in this language below a heading of a page in docs. */
export function blockBelow(page: string, heading: string, language = 'sh'): string {
  const [, below = ''] = readFileSync(join(root, 'docs', page), 'utf8').split(`\n${heading}\n`)
  const blocks = [...below.matchAll(/^```(\w*)\n([\s\S]*?)^```/gm)]
  const block = blocks.find(([, own]) => own === language)?.[2]
  if (block === undefined) throw new Error(`${page} has no commands below ${heading}`)
  return block
}
