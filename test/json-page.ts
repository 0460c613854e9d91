import { z } from 'zod'
import { type JsonName, jsonSchemas } from '../src/cli/json/schema.ts'
import { jsonVersion } from '../src/cli/json/shape.ts'
import { failure } from '../src/run/json/fields.ts'
import { jsonForms } from './json-forms.ts'

/** The part of zod's JSON Schema that this page reads. */
interface Node {
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly const?: unknown
  readonly enum?: readonly string[]
  readonly anyOf?: readonly Node[]
  readonly properties?: Readonly<Record<string, Node>>
  readonly required?: readonly string[]
  readonly items?: Node | false
  readonly prefixItems?: readonly Node[]
  readonly additionalProperties?: Node | false
}

const schemaOf = (schema: z.ZodType): Node => z.toJSONSchema(schema) as Node
const propertiesOf = (node: Node) => JSON.stringify(node.properties)
const failureFields = propertiesOf(schemaOf(failure))
const isFailure = (node: Node) => propertiesOf(node) === failureFields

/** The type of a field in JSON's words. */
function kindOf(node: Node): string {
  if (node.anyOf !== undefined) return [...new Set(node.anyOf.map(kindOf))].join(' or ')
  if (node.const !== undefined) return `\`${JSON.stringify(node.const)}\``
  if (node.enum !== undefined) return node.enum.map((one) => `\`${one}\``).join(', ')
  if (node.prefixItems !== undefined)
    return `list of ${node.prefixItems.length}, ${kindOf(node.prefixItems[0] ?? {})} each`
  if (node.items) return `list of ${kindOf(node.items)}`
  if (isFailure(node)) return '[failure](#every-command-instead-of-its-object)'
  if (node.additionalProperties) return `object: name to ${kindOf(node.additionalProperties)}`
  return typeof node.type === 'object' ? node.type.join(' or ') : (node.type ?? 'anything')
}

/** Where the page has described each object's fields. */
const described = new Map<string, string>()

const objectsIn = (node: Node): Node[] =>
  node.anyOf?.flatMap(objectsIn) ??
  (node.items ? objectsIn(node.items) : node.properties && !isFailure(node) ? [node] : [])

/** A nested list. An object that came before is named, not repeated. */
function fieldsOf(node: Node, command: string, path: readonly string[] = []): string[] {
  const indent = '  '.repeat(path.length)
  const earlier = described.get(propertiesOf(node))
  if (earlier !== undefined && path.length > 0) return [`${indent}- as ${earlier}`]
  described.set(propertiesOf(node), path.length > 0 ? `\`${path.join('.')}\` of ${command}` : command)
  return Object.entries(node.properties ?? {})
    .filter(([name]) => name !== 'version' || path.length > 0)
    .flatMap(([name, field]) => [
      `${indent}- \`${name}${node.required?.includes(name) ? '' : '?'}\` (${kindOf(field)})${field.description ? `: ${field.description}` : ''}`,
      ...objectsIn(field).flatMap((one) => fieldsOf(one, command, [...path, name])),
    ])
}

function section(name: JsonName): string {
  const typed = jsonForms
    .filter(({ prints }) => prints.includes(name))
    .map((form) => `\`evha ${form.typed}\``)
  const rows = fieldsOf(schemaOf(jsonSchemas[name]), typed[0] ?? name)
  return `## ${typed.join(', ')}${name === 'noLab' ? ', when none is up' : ''}\n\n${rows.join('\n')}`
}

const names = (Object.keys(jsonSchemas) as JsonName[]).filter((name) => name !== 'error')

/** The text of docs/dev/json.md. */
export const jsonPage = `# JSON output

With \`--json\` a command prints one object on stdout, asks nothing, and writes everything else to stderr. The exit code is the
same as without it ([exit codes](../automation.md#exit-codes)). \`evha status --watch\` prints an object a line, one for each change.

- Every object begins with \`version\`, now ${jsonVersion}. It rises when a field is removed, renamed or gets another meaning. New fields do not
  raise it, so ignore fields that you do not know.
- Names that end in \`Ms\` are milliseconds, in \`Seconds\` seconds, in \`Bytes\` bytes. Those that end in \`At\` are ISO 8601 in UTC.
  Heights are numbers. A field with \`?\` may be absent.

This page is made from the schemas in \`src/cli/json\` and \`src/run/json\`, and the tests compare every printed object with them.

## Every command, instead of its object

If a command could not do what you asked:

- \`error\` (object): why there is no other answer
${fieldsOf(schemaOf(failure), 'every command', ['error']).join('\n')}
- \`run?\` (string): id of the run it happened in, when there was one

A migration that failed still prints its report: look at \`outcome\` and \`failure\`.

${names.map(section).join('\n\n')}
`
