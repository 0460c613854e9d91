// evha's texts, read from its source: every piece with its place, so that tests also cover new texts.
import { readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseAst } from 'vitest/node'
import { type Advice, evha, type Given, type Verb } from '../src/base/advice.ts'
import { filesBelow } from './documented.ts'

const root = resolve(import.meta.dirname, '..')

export interface Node {
  readonly type: string
  readonly [key: string]: unknown
}

/** A named declaration in one file, with its value. */
interface Declared {
  readonly file: string
  readonly node: Node
}

interface Source {
  readonly nodes: readonly Node[]
  readonly names: ReadonlyMap<string, readonly Declared[]>
  /** The files of imported names. */
  readonly imports: ReadonlyMap<string, string>
}

const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string'
const childrenOf = (node: Node): Node[] => Object.values(node).flat().filter(isNode)
/** A node and everything below it, in the order of the text. */
const below = (node: Node): Node[] => [node, ...childrenOf(node).flatMap(below)]
export const nameOf = (node: unknown): string => (isNode(node) ? String(node['name'] ?? '') : '')

function sourceOf(file: string): Source {
  const nodes = below(parseAst(readFileSync(join(root, file), 'utf8'), { lang: 'ts' }) as unknown as Node)
  const names = new Map<string, Declared[]>()
  const imports = new Map<string, string>()
  for (const node of nodes) {
    const set =
      node.type === 'FunctionDeclaration' ? node : node.type === 'VariableDeclarator' ? node['init'] : null
    const name = nameOf(node['id'])
    if (isNode(set) && name !== '') names.set(name, [...(names.get(name) ?? []), { file, node: set }])
    if (node.type !== 'ImportDeclaration') continue
    const from = String((node['source'] as Node)['value'])
    for (const one of node['specifiers'] as readonly Node[])
      if (from.startsWith('.')) imports.set(nameOf(one['local']), join(dirname(file), from))
  }
  return { nodes, names, imports }
}

const sources: ReadonlyMap<string, Source> = new Map(
  filesBelow('src', '.ts').map((file) => [file, sourceOf(file)]),
)

/** The declarations of a name in a file; a name that is set in several places has several. */
function declared(file: string, name: string): readonly Declared[] {
  const source = sources.get(file)
  const from = source?.imports.get(name)
  return source?.names.get(name) ?? (from === undefined ? [] : (sources.get(from)?.names.get(name) ?? []))
}

/** Replaces a value that is only known when evha runs. */
export const value = 'VALUE'

/** The text of a string or a template; null for anything else. */
export function textOf(node: Node): string | null {
  if (node.type === 'Literal' && typeof node['value'] === 'string') return node['value']
  if (node.type !== 'TemplateLiteral') return null
  const pieces = node['quasis'] as readonly { readonly value: { readonly cooked: string } }[]
  return pieces.map(({ value: { cooked } }) => cooked).join(value)
}

const depthMax = 5
const isFunction = ({ type }: Node) =>
  ['ArrowFunctionExpression', 'FunctionDeclaration', 'FunctionExpression'].includes(type)

/** The functions that an expression may be: a name, a choice between two, or the result of another function. */
function functionsOf(file: string, expression: Node, depth = 0): Declared[] {
  if (depth > depthMax) return []
  if (isFunction(expression)) return [{ file, node: expression }]
  if (expression.type === 'ConditionalExpression')
    return [expression['consequent'], expression['alternate']].flatMap((one) =>
      functionsOf(file, one as Node, depth + 1),
    )
  if (expression.type === 'CallExpression')
    return functionsOf(file, expression['callee'] as Node, depth + 1).flatMap((maker) =>
      returnedBy(maker.node).flatMap((one) => functionsOf(maker.file, one, depth + 1)),
    )
  if (expression.type !== 'Identifier') return []
  return declared(file, nameOf(expression)).flatMap((one) => functionsOf(one.file, one.node, depth + 1))
}

function returnedBy(made: Node): Node[] {
  const body = made['body'] as Node
  if (body.type !== 'BlockStatement') return [body]
  return below(body).flatMap((node) =>
    node.type === 'ReturnStatement' && isNode(node['argument']) ? [node['argument']] : [],
  )
}

/** Every text that an expression may give: both sides of a choice, and what names and calls lead to. */
function saidBy(file: string, expression: Node, depth = 0): string[] {
  if (depth > depthMax || isFunction(expression) || expression.type === 'MemberExpression') return []
  const further = (nodes: readonly Declared[]) =>
    nodes.flatMap((one) => saidBy(one.file, one.node, depth + 1))
  const here = (nodes: readonly Node[]) => further(nodes.map((node) => ({ file, node })))
  if (expression.type === 'Identifier') return further(declared(file, nameOf(expression)))
  if (expression.type === 'CallExpression')
    return [
      ...functionsOf(file, expression['callee'] as Node).flatMap((one) =>
        further(returnedBy(one.node).map((node) => ({ file: one.file, node }))),
      ),
      ...here(expression['arguments'] as readonly Node[]),
    ]
  const text = textOf(expression)
  return [...(text === null ? [] : [text]), ...here(childrenOf(expression))]
}

export interface Told {
  readonly file: string
  readonly text: string
}

export const everywhere = <T>(look: (file: string, node: Node) => readonly T[]): T[] =>
  [...sources].flatMap(([file, { nodes }]) => nodes.flatMap((node) => look(file, node)))

/** Every value with this name: as a property, or as an argument for a parameter of that name. */
export const toldAs = (name: string): Told[] => piecesOf(name).flat()

/** The same, with the pieces of each value together: advice has its commands apart from its words. */
export const piecesOf = (name: string): Told[][] =>
  everywhere((file, node) => {
    const told = (given: Node) => [saidBy(file, given).map((text) => ({ file, text }))]
    if (node.type === 'Property') return nameOf(node['key']) === name ? told(node['value'] as Node) : []
    if (node.type !== 'CallExpression') return []
    const given = node['arguments'] as readonly Node[]
    return functionsOf(file, node['callee'] as Node).flatMap((called) => {
      const at = (called.node['params'] as readonly Node[]).findIndex(
        (param) => nameOf(param['left'] ?? param) === name,
      )
      const argument = given[at]
      return argument === undefined ? [] : told(argument)
    })
  })

/** Every string and template of the source. */
export const allTexts = (): Told[] =>
  everywhere((file, node) => {
    const text = textOf(node)
    return text === null ? [] : [{ file, text }]
  })

/** The words of a literal, or of a list of them; anything else is only known when evha runs. */
function givenBy(node: Node): Given[string] {
  if (node.type === 'ArrayExpression') return childrenOf(node).map((one) => textOf(one) ?? value)
  return node['value'] === true || node['value'] === null ? node['value'] : (textOf(node) ?? value)
}

/** Every call of `evha` and `cited`. `command` is null when its verb or the names of its options are computed. */
export const commandCalls = () =>
  everywhere<{ readonly file: string; readonly command: Advice | null }>((file, node) => {
    if (node.type !== 'CallExpression' || !['evha', 'cited'].includes(nameOf(node['callee']))) return []
    const [first, second] = node['arguments'] as readonly Node[]
    const verb = first === undefined ? null : textOf(first)
    const parts =
      second === undefined ? [] : second.type === 'ObjectExpression' ? childrenOf(second) : [second]
    if (verb === null || parts.some((one) => one.type !== 'Property' || one['computed'] === true))
      return [{ file, command: null }]
    const given = parts.map((one) => [
      textOf(one['key'] as Node) ?? nameOf(one['key']),
      givenBy(one['value'] as Node),
    ])
    return [{ file, command: evha(verb as Verb, Object.fromEntries(given)) }]
  })
