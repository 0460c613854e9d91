// Reads an evnode.yaml as the node does (node.md: Spelling).

import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  type Pair,
  type ParsedNode,
  parseAllDocuments,
  parseDocument,
  visit,
  type YAMLMap,
} from 'yaml'
import { type EvhaError, usage } from '../../base/errors.ts'
import { dependsOnProcessor, settingText, type Typed, typedWord } from './scalar.ts'
import { settings } from './settings.ts'

export type Entry = Pair<ParsedNode, ParsedNode | null>

/** A setting in the file. */
export interface Written {
  /** What the node gets; a list has commas between its entries. */
  readonly value: string
  /** As it stands in the file, without quotes. */
  readonly source: string
  readonly line: number
}

export interface ConfigFile {
  readonly text: string
  readonly document: Document.Parsed
  /** By dotted key, in lower case. A key without a value is absent, as it is for the node. */
  readonly values: ReadonlyMap<string, Written>
}

/** Aliases can make a small file endless. */
const entriesMax = 10_000
const depthMax = 20

const sectionNames = new Set([...settings.keys()].map((key) => key.replace(/\.?\w+$/, '')))

/** Throws EvhaError (usage), which names the line, where evha cannot be sure what the node reads. */
export function readConfigFile(text: string): ConfigFile {
  const document = configDocument(text)
  return { text, document, values: valuesIn(document, text) }
}

/** `text` is the document's source, for the numbers of lines. */
export function valuesIn(document: Document.Parsed, text = ''): ConfigFile['values'] {
  const values = new Map<string, Written>()
  let count = 0
  const entriesOf = (map: YAMLMap.Parsed, depth: number): readonly Entry[] => {
    count += map.items.length + 1
    if (count > entriesMax || depth > depthMax)
      throw unreadable(text, map.range[0], 'its sections or aliases go too deep')
    const merged = map.items.filter(isMerge).flatMap(({ key, value }) => {
      const sections = (isSeq(value) ? value.items : [value]).map((one) => resolved(document, one))
      if (!sections.every((one) => isMap(one))) throw unreadable(text, key.range[0], '<< names no section')
      return sections.flatMap((one) => entriesOf(one as YAMLMap.Parsed, depth + 1))
    })
    return firstOfEachName(text, [...map.items.filter((entry) => !isMerge(entry)), ...merged])
  }
  const read = (map: YAMLMap.Parsed, prefix: string, depth: number): void => {
    // The node tries the longest key first, so `raft.enable:` wins over `enable:` below `raft:`.
    for (const entry of entriesOf(map, depth).toSorted((one, two) => partsOf(two) - partsOf(one))) {
      const key = prefix + nameOf(entry).toLowerCase()
      const node = resolved(document, entry.value)
      if (isMap(node)) read(node, `${key}.`, depth + 1)
      if (dependsOnProcessor(typedOf(node), settings.get(key)?.type))
        throw unreadable(text, entry.key.range[0], `${key} takes a whole number, and cannot hold this one`)
      const value = isMap(node) ? null : settingIn(document, node, key)
      if (value !== null && sectionNames.has(key))
        throw unreadable(text, entry.key.range[0], `${key} is not a list of keys`)
      if (value !== null && !values.has(key))
        values.set(key, { value, source: String(node), line: lineAt(text, entry.key.range[0]) })
    }
  }
  if (isMap(document.contents)) read(document.contents, '', 0)
  return values
}

export const nameOf = ({ key }: Entry): string => String(isScalar(key) ? key.value : '')

const partsOf = (entry: Entry) => nameOf(entry).split('.').length

export const isMerge = ({ key }: Entry) => isScalar(key) && key.type === 'PLAIN' && key.value === '<<'

const resolved = (document: Document, node: ParsedNode | null): ParsedNode | null =>
  isAlias(node) ? ((node.resolve(document) as ParsedNode | undefined) ?? null) : node

/** A section's own key wins over a merged one, and an earlier merged one over a later. */
function firstOfEachName(text: string, entries: readonly Entry[]): Entry[] {
  const first = new Map<string, Entry>()
  for (const entry of entries) {
    const name = nameOf(entry)
    const earlier = first.get(name.toLowerCase())
    if (earlier === undefined) first.set(name.toLowerCase(), entry)
    else if (nameOf(earlier) !== name)
      throw unreadable(text, entry.key.range[0], 'the same key stands twice, in different case')
  }
  return [...first.values()]
}

function settingIn(document: Document, node: ParsedNode | null, key: string): string | null {
  const textOf = (one: ParsedNode | null) => {
    const typed = typedOf(resolved(document, one))
    return typed === null ? null : settingText(typed, settings.get(key)?.type)
  }
  return isSeq(node) ? node.items.map(textOf).join(',') : textOf(node)
}

/** null for an empty value. */
export function typedOf(node: ParsedNode | null): Typed {
  if (!isScalar(node)) return isCollection(node) ? String(node) : null
  const written = String(node.value ?? '')
  return node.type === 'PLAIN' && node.tag === undefined ? typedWord(written) : written
}

const asText = { schema: 'failsafe', merge: false, prettyErrors: false } as const

/**
 * The first document of an evnode.yaml, with each value as text. The node ignores further documents. Throws EvhaError
 * (usage).
 */
export function configDocument(text: string): Document.Parsed {
  const [document = parseDocument(text, asText), ...more] = parseAllDocuments(text, asText)
  const [error] = [document, ...more].flatMap(({ errors }) => errors)
  // A quotation in the parser's message may be a secret.
  if (error !== undefined) throw unreadable(text, error.pos[0], error.message.replace(/: [\s\S]*/, ''))
  const { contents } = document
  if (!isMap(contents) && typedOf(contents) !== null)
    throw unreadable(text, contents?.range[0] ?? 0, 'it is not a list of keys')
  refuseDoubtfulText(text, isMap(contents) && contents.flow === true ? contents.range : [0, 0])
  visit(document, {
    Node(place, node, path) {
      const isInFlow = path.some((above) => isCollection(above) && above.flow === true)
      const why = doubtAbout(text, document, node as ParsedNode, { isKey: place === 'key', isInFlow })
      if (why !== undefined) throw unreadable(text, node.range?.[0] ?? 0, why)
    },
  })
  return document
}

/**
 * The node takes a file that its parser refuses for an empty one, and starts with its defaults without a word. So evha
 * refuses what the two parsers read differently. Tabs are harmless between the braces of a file in JSON.
 */
function refuseDoubtfulText(text: string, [from = 0, to = 0]: readonly number[]): void {
  const odd = text.search(
    /[^\t\n\r -~\u00a0-\u2027\u202a-\ud7ff\ue000-\ufffc\u{10000}-\u{10ffff}]|\r(?!\n)|(?!^)\ufeff/u,
  )
  if (odd >= 0) throw unreadable(text, odd, 'it has a control character, or is not UTF-8')
  const tab = [...text.matchAll(/^\ufeff?[ ?:-]*\t/gm)].find(({ index }) => index < from || index >= to)
  if (tab !== undefined) throw unreadable(text, tab.index, 'it is indented with a tab')
  const directive = text.search(/^\ufeff?%(?!YAML 1\.1\r?$)/m)
  if (directive >= 0) throw unreadable(text, directive, 'the node knows no directive but %YAML 1.1')
}

function doubtAbout(
  text: string,
  document: Document,
  node: ParsedNode,
  { isKey, isInFlow }: { readonly isKey: boolean; readonly isInFlow: boolean },
): string | undefined {
  const source = text.slice(node.range[0], node.range[1])
  if (
    isKey &&
    (!isScalar(node) ||
      typedOf(node) === null ||
      source.includes('\n') ||
      !/^[ \t]*:/.test(text.slice(node.range[1])))
  )
    return 'a key is no plain name'
  if (isAlias(node)) return node.resolve(document) === undefined ? 'an alias has no anchor' : undefined
  if (!/^[\w-]*$/.test(node.anchor ?? ''))
    return 'the name of an anchor has a character that the node refuses'
  if (node.tag !== undefined && !(isScalar(node) && node.tag === 'tag:yaml.org,2002:str'))
    return 'evha reads no tag but !!str'
  if (!isScalar(node)) return undefined
  if (node.type === 'QUOTE_DOUBLE' && !source.slice(1).replaceAll(/\\./gs, '').endsWith('"'))
    return 'a quote is not closed'
  if (node.type === 'QUOTE_SINGLE' && source.split("'").length % 2 === 0) return 'a quote is not closed'
  if (node.type === 'QUOTE_DOUBLE' && /\\(\/|u[dD][89a-fA-F])/.test(source.replaceAll('\\\\', '')))
    return 'it has an escape that the node refuses'
  return node.type === 'PLAIN' && isInFlow && /\?|^:|^-$/.test(source)
    ? 'a value between brackets needs quotes'
    : undefined
}

export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split('\n').length

function unreadable(text: string, offset: number, why: string): EvhaError {
  const line = lineAt(text, offset)
  return usage(
    `evnode.yaml cannot be read: line ${line}: ${why.slice(0, 200)}`,
    `fix line ${line} of the node's config/evnode.yaml, then try again. The node may ignore such a file, so compare its settings with the node's log before a restart`,
  )
}
