// Changes one setting in the text of an evnode.yaml. Every other byte stays, because a file that is printed again may
// mean something else to the node.

import { isMap, isScalar, isSeq, type ParsedNode, stringify, type YAMLMap } from 'yaml'
import { usage } from '../../base/errors.ts'
import { type ConfigFile, type Entry, isMerge, lineAt, nameOf, readConfigFile, typedOf } from './document.ts'
import { settingText, typedWord } from './scalar.ts'
import { settings } from './settings.ts'

interface Splice {
  readonly from: number
  readonly to: number
  readonly put: string
}

/** An entry, and the section in which it stands. */
interface EntryInSection {
  readonly map: YAMLMap.Parsed
  readonly entry: Entry
}

/** The file in which the node reads `value` for `key`, and all else as before. Throws EvhaError (usage). */
export function withSetting(file: ConfigFile, key: string, value: string): ConfigFile {
  const { text, document } = file
  const root = isMap(document.contents) ? document.contents : null
  // Each spelling of the key changes, so that the file does not contradict itself.
  const places = root === null ? [] : placesOf(root, key)
  const splices =
    places.length > 0
      ? places.map((place) => replacing(text, place, key, value))
      : [adding(file, root, key, key, value)]
  const newline = text.includes('\r\n') ? '\r\n' : '\n'
  const edited = readConfigFile(
    splices
      .toSorted((one, two) => two.from - one.from)
      .reduce(
        (all, { from, to, put }) => all.slice(0, from) + put.replaceAll('\n', newline) + all.slice(to),
        text,
      ),
  )
  const wanted = (one: string) =>
    one === key ? settingText(value, settings.get(key)?.type) : file.values.get(one)?.value
  const wrong = [key, ...file.values.keys(), ...edited.values.keys()].find(
    (one) => edited.values.get(one)?.value !== wanted(one),
  )
  if (wrong === undefined) return edited
  const line = file.values.get(key)?.line ?? lineAt(text, splices[0]?.from ?? 0)
  throw usage(
    `evha cannot set ${key} in evnode.yaml: line ${line}: ${wrong === key ? 'another spelling of it would win' : `${wrong} would change with it`}`,
    `in the node's config/evnode.yaml write ${wrong} once, with its own value and without an alias; the node needs no restart for that`,
  )
}

/** The sections that `key` may stand in, each with the rest of the key. */
const sectionsOf = (map: YAMLMap.Parsed, key: string) =>
  map.items.flatMap((entry) => {
    const prefix = `${nameOf(entry).toLowerCase()}.`
    return key.startsWith(prefix) ? { entry, rest: key.slice(prefix.length) } : []
  })

function placesOf(map: YAMLMap.Parsed, key: string): EntryInSection[] {
  return [
    ...map.items.flatMap((entry) => (nameOf(entry).toLowerCase() === key ? { map, entry } : [])),
    ...sectionsOf(map, key).flatMap(({ entry, rest }) =>
      isMap(entry.value) ? placesOf(entry.value, rest) : [],
    ),
  ]
}

/** Where a value ends, before the comments and empty lines that follow it. */
function endOf(text: string, node: ParsedNode): number {
  const last = (isMap(node) || isSeq(node)) && node.flow !== true ? node.items.at(-1) : undefined
  if (last === undefined) return text.slice(0, node.range[1]).replace(/[ \t\r\n]+$/, '').length
  return endOf(text, 'key' in last ? (last.value ?? last.key) : last)
}

const indentOf = (text: string, { range: [start] }: ParsedNode) =>
  ' '.repeat(text.slice(text.lastIndexOf('\n', start) + 1, start).replace('\ufeff', '').length)

function replacing(text: string, { map, entry }: EntryInSection, key: string, value: string): Splice {
  const old = entry.value
  const indent = map.flow === true ? null : indentOf(text, map)
  const put = spelled(key, value, indent, isScalar(old) && old.tag === undefined ? old.type : undefined)
  const afterKey = entry.key.range[1]
  if (old === null) return { from: afterKey, to: afterKey, put: `:${put}` }
  const [from, to] = [old.range[0], endOf(text, old)]
  // An anchor stays, and so do the blanks and comments before a value.
  const isInPlace =
    from < to && put.startsWith(' ') && old.tag === undefined && !(isSeq(old) && old.flow !== true)
  if (isInPlace) return { from, to, put: put.slice(1) }
  return { from: afterKey, to, put: `:${old.anchor === undefined ? '' : ` &${old.anchor}`}${put}` }
}

/** Adds the key to the deepest section that exists; `rest` is its part below `map`. */
function adding(
  file: ConfigFile,
  map: YAMLMap.Parsed | null,
  rest: string,
  key: string,
  value: string,
): Splice {
  const { text } = file
  if (map === null) {
    const at = file.document.contents?.range[1] ?? text.length
    const before = at === 0 || text[at - 1] === '\n' ? '' : '\n'
    return { from: at, to: at, put: `${before}${nested(rest, '', key, value)}\n` }
  }
  const indent = map.flow === true ? null : indentOf(text, map)
  const [section] = sectionsOf(map, rest)
  const inner = section?.entry.value ?? null
  if (section !== undefined && isMap(inner)) return adding(file, inner, section.rest, key, value)
  if (
    section !== undefined &&
    inner !== null &&
    isScalar(inner) &&
    typedOf(inner) === null &&
    indent !== null
  ) {
    const put = `\n${nested(section.rest, `${indent}  `, key, value)}`
    const [from, to] = [section.entry.key.range[1], endOf(text, inner)]
    return { from, to: lineEnd(text, to), put: `:${text.slice(to, lineEnd(text, to))}${put}` }
  }
  // A section that is an alias, or that a merge key brings, is shared. A dotted key beside it changes only this setting.
  const isShared = section !== undefined || map.items.some(isMerge)
  const line =
    isShared || indent === null
      ? `${indent ?? ''}${rest}:${spelled(key, value, indent)}`
      : nested(rest, indent, key, value)
  if (indent === null) {
    const at = map.range[0] + 1
    return { from: at, to: at, put: map.items.length === 0 ? line : `${line}, ` }
  }
  const at = lineEnd(text, endOf(text, map))
  return { from: at, to: at, put: `\n${line}` }
}

const lineEnd = (text: string, from: number) => from + text.slice(from).search(/\r?\n|$(?![\s\S])/)

function nested(rest: string, indent: string, key: string, value: string): string {
  const [name, ...below] = rest.split('.')
  const inside =
    below.length === 0
      ? spelled(key, value, indent)
      : `\n${nested(below.join('.'), `${indent}  `, key, value)}`
  return `${indent}${name}:${inside}`
}

/** What follows the colon. `indent` is null between braces; `style` is that of the old value. */
function spelled(key: string, value: string, indent: string | null, style?: string): string {
  const type = settings.get(key)?.type
  if (type === 'list') {
    const entries = value === '' ? [] : value.split(',').map((one) => asText(one, indent))
    return indent === null || entries.length === 0
      ? ` [${entries.join(', ')}]`
      : entries.map((one) => `\n${indent}  - ${one}`).join('')
  }
  const isBare =
    (type === 'switch' && /^(true|false)$/.test(value)) ||
    ((type === 'whole' || type === 'signed' || type === 'fraction') &&
      /^(0|[1-9]\d{0,14})(\.\d+)?$/.test(value))
  return ` ${isBare ? value : asText(value, indent, style)}`
}

/** Text has quotes unless every reader of YAML takes it for text without them. */
function asText(value: string, indent: string | null, style = 'PLAIN'): string {
  const isPrintable = /^[ -~]*$/.test(value)
  if (style === 'QUOTE_SINGLE' && isPrintable) return `'${value.replaceAll("'", "''")}'`
  const isPlain =
    style === 'PLAIN' &&
    indent !== null &&
    isPrintable &&
    typedWord(value) === value &&
    !/^\d{4}-\d|^<<$/.test(value) &&
    stringify(value, { lineWidth: 0 }) === `${value}\n`
  if (isPlain) return value
  return JSON.stringify(value).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffd-\uffff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
