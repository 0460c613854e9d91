// `plan`, `precheck` and `verify` only read. The engine relies on that after a crash, `prove` models it, and a dry run calls them.
import { readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { parseAst } from 'vitest/node'
import { procedures } from '../../src/run/procedures/all.ts'
import { filesBelow } from '../documented.ts'
import { describing } from '../rooms.ts'

interface Node {
  readonly type: string
  readonly [key: string]: unknown
}

const root = resolve(import.meta.dirname, '..', '..')
const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value
const nameOf = (node: unknown): string => (isNode(node) ? String(node['name'] ?? '') : '')

/** The children that run: no types, and no names of properties. */
const childrenOf = (node: Node): Node[] =>
  Object.entries(node)
    .filter(([key]) => node['computed'] === true || (key !== 'key' && key !== 'property'))
    .flatMap(([, value]) => value)
    .filter(isNode)
    .filter(
      ({ type }) => !/^TS(Type(Annotation|Parameter|Reference|Alias|Query|Literal)|Interface)/.test(type),
    )
const below = (node: Node): Node[] => [node, ...childrenOf(node).flatMap(below)]

const readOnlyParts = ['plan', 'precheck', 'verify']
/** Every command that changes a host comes from `changes`. The rest are the operations of `RemoteOps` that make their own. */
const changing = ['changes', 'startDetached', 'killDetached']

/** A finding takes the words of a command for its fix, and runs nothing. */
const takesArgv = (node: Node): boolean =>
  (node.type === 'MemberExpression' && nameOf(node['property']) === 'argv') ||
  (((node['id'] as Node | undefined)?.['properties'] ?? []) as Node[]).some(
    ({ key }) => nameOf(key) === 'argv',
  )

/** The read-only parts in these files, each with a chain of calls by which it can change a host, or none. */
function partsIn(texts: ReadonlyMap<string, string>) {
  const sources = new Map(
    [...texts].map(([file, text]) => {
      const program = parseAst(text, { lang: 'ts' }) as unknown as Node
      const top = (program['body'] as Node[]).map((one) =>
        isNode(one['declaration']) ? one['declaration'] : one,
      )
      const declared = top.flatMap((one) => (one['declarations'] as Node[] | undefined) ?? [one])
      const imported = top
        .filter(({ type }) => type === 'ImportDeclaration')
        .flatMap((one) =>
          (one['specifiers'] as Node[]).map((specifier) => {
            const from = join(dirname(file), String((one['source'] as Node)['value']))
            return [nameOf(specifier['local']), [from, nameOf(specifier['imported'])]] as const
          }),
        )
      const names = new Map(declared.map((one) => [nameOf(one['id']), one]))
      return [file, { program, names, imported: new Map(imported) }]
    }),
  )

  /** The code that a name, or a member of a named object, stands for. */
  function targetOf(file: string, node: Node) {
    const name = nameOf(node.type === 'MemberExpression' ? node['object'] : node)
    const [home, exported] = sources.get(file)?.imported.get(name) ?? [file, name]
    const declared = exported === '' ? undefined : sources.get(home)?.names.get(exported)
    const members = (declared?.['init'] as Node | null | undefined)?.['properties'] as Node[] | undefined
    const member = members?.find(({ key }) => nameOf(key) !== '' && nameOf(key) === nameOf(node['property']))
    return declared === undefined ? null : { home, name: exported, node: member ?? declared }
  }

  function chainFrom(file: string, node: Node, seen: Set<Node>): string[] | null {
    if (seen.has(node) || takesArgv(node)) return null
    seen.add(node)
    const callee = node.type === 'CallExpression' ? (node['callee'] as Node) : null
    const called = nameOf(callee?.['property'] ?? callee)
    if (changing.includes(called)) return [called]
    const target =
      node.type === 'Identifier' || node.type === 'MemberExpression' ? targetOf(file, node) : null
    if (target !== null) {
      const chain = chainFrom(target.home, target.node, seen)
      return chain && [target.name, ...chain]
    }
    for (const child of childrenOf(node)) {
      const chain = chainFrom(file, child, seen)
      if (chain !== null) return chain
    }
    return null
  }

  return [...sources].flatMap(([file, { program }]) =>
    below(program)
      .filter(({ type }) => type === 'ObjectExpression')
      .flatMap((one) => one['properties'] as Node[])
      .filter((one) => readOnlyParts.includes(nameOf(one['key'])))
      .map((one) => ({
        file,
        part: nameOf(one['key']),
        chain: chainFrom(file, one, new Set())?.join(' > '),
      })),
  )
}

test('no plan, precheck or verify of any step can reach a command that changes a host', () => {
  const files = describing.flatMap((room) => filesBelow(`src/${room}`, '.ts'))
  const parts = partsIn(new Map(files.map((file) => [file, readFileSync(join(root, file), 'utf8')])))
  expect(parts.filter(({ chain }) => chain !== undefined)).toEqual([])
  const steps = new Set(
    procedures.flatMap((one) => Object.values(one.steps).map(({ verify }) => `${verify}`)),
  )
  expect(parts.filter(({ part }) => part === 'verify').length).toBeGreaterThanOrEqual(steps.size)
})

test('a change is found through an import, a class and another name, and `apply` may make one', () => {
  const texts = new Map([
    [
      'step.ts',
      "import { Healer as Cure } from './heal.ts'\nconst step = { apply: () => new Cure(), plan: () => [], verify: () => new Cure() }",
    ],
    [
      'heal.ts',
      "const kill = () => changes('kill', ['kill'])\nexport class Healer { round() { return kill() } }",
    ],
  ])
  expect(partsIn(texts).map(({ part, chain }) => [part, chain])).toEqual([
    ['plan', undefined],
    ['verify', 'Healer > kill > changes'],
  ])
})
