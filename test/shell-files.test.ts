// The compiler does not read shell files, so these tests hold them against the code that calls them.
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { parseAst } from 'vitest/node'
import { sh } from '../src/base/command.ts'
import { shellProgram } from '../src/base/shell-files.ts'

const src = join(import.meta.dirname, '..', 'src')
const paths = readdirSync(src, { recursive: true, encoding: 'utf8' }).map((path) => join(src, path))
const shellFiles = paths.filter((path) => path.endsWith('.sh'))
const sources = paths
  .filter((path) => path.endsWith('.ts'))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }))

/** What these tests read of a syntax tree. */
interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly name?: string
  readonly value?: unknown
  readonly key?: Node
  readonly callee?: Node
  readonly arguments?: readonly Node[]
  readonly properties?: readonly Node[]
}

function nodesIn(value: unknown): Node[] {
  if (typeof value !== 'object' || value === null) return []
  return [...('type' in value ? [value as Node] : []), ...Object.values(value).flatMap(nodesIn)]
}

/** Every call of `sh` and every template in src, with its place. */
const found = sources
  .filter(({ text }) => /\bsh\(|\$\d|\$\(|"\$/.test(text))
  .flatMap(({ path, text }) =>
    nodesIn(parseAst(text, { lang: 'ts' })).map((node) => ({
      node,
      text: () => text.slice(node.start, node.end),
      place: () => `${relative(src, path)}:${text.slice(0, node.start).split('\n').length}`,
    })),
  )

test('each call names exactly the parameters of its file', () => {
  const calls = found.filter(({ node }) => node.callee?.name === 'sh')
  expect(calls.length).toBeGreaterThan(0)
  for (const { node, place } of calls) {
    const [name, values] = node.arguments ?? []
    const given = (values?.properties ?? []).map(({ key }) => key?.name)
    expect(given.sort(), place()).toEqual([...shellProgram(String(name?.value)).params].sort())
  }
})

test('each shell file has a name of its own, and something uses it', () => {
  const names = shellFiles.map((path) => basename(path))
  expect(names.filter((name, k) => names.indexOf(name) !== k)).toEqual([])
  const all = [
    ...sources.map(({ text }) => text),
    ...shellFiles.map((path) => readFileSync(path, 'utf8')),
  ].join('\n')
  expect(names.filter((name) => !all.includes(`'${name}'`) && !all.includes(`. ${name}`))).toEqual([])
})

test('no shell program of ten lines hides in a string', () => {
  const isShell = (text: string) => /"\$[\w@(]|\$\(|=\$\d|^\s*(fi|done|esac)\b/m.test(text)
  const long = found.filter(
    ({ node, text }) => node.type === 'TemplateLiteral' && text().split('\n').length >= 10 && isShell(text()),
  )
  expect(long.map(({ place }) => place())).toEqual([])
})

test('values travel as arguments, in the order of the file', () => {
  const [, , text, , ...args] = sh(
    'change-decision.sh',
    { epoch: 2, key: '$(k)', to: 'open', file: "it's" },
    'absent',
  )
  expect(args).toEqual(["it's", 'open', '$(k)', '2', 'absent'])
  expect(text?.replace(`${shellProgram('narrow-sync.sh').text}\n`, '')).toMatch(/^set -eu\nfile=\$1 /)
  expect(text).not.toMatch(/^\s*#|\$\(k\)/m)
})

test('a missing value or file is an error before anything is sent', () => {
  expect(() => sh('change-decision.sh', { file: 'f' })).toThrow('change-decision.sh got no to')
  expect(() => sh('absent.sh')).toThrow('evha has no shell file absent.sh')
})

test('a name in awk is not a parameter: awk would read `$name` as the whole line', () => {
  const programs = shellFiles.flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(/\bawk [^'\n]*(?:'\\t'[^'\n]*)?'([^']*)'/g)].map(
      ([, program = '']) => ({ path, program }),
    ),
  )
  expect(programs.length).toBeGreaterThan(10)
  const wrong = programs.filter(({ path, program }) =>
    shellProgram(basename(path)).params.some((param) => new RegExp(`\\$${param}\\b`).test(program)),
  )
  expect(wrong.map(({ path }) => relative(src, path))).toEqual([])
})
