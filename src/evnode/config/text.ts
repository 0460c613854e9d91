import { type Document, isMap, isScalar, isSeq, parseDocument, type YAMLMap } from 'yaml'
import { withoutAddressKeys } from '../../base/address-keys.ts'
import { type EvhaError, usage } from '../../base/errors.ts'
import { Secret } from '../../base/secret.ts'
import { remembering } from '../rpc/remembering.ts'

/** A value of evnode.yaml, by its dotted key, such as `raft.enable`. */
export type ConfigValue = string | number | boolean
export type ConfigChanges = Readonly<Record<string, ConfigValue | Secret>>

/**
 * The text of an evnode.yaml as a document. Case does not matter in its keys, as in the node. Throws EvhaError (usage).
 */
export function configDocument(text: string): Document.Parsed {
  const document = parseDocument(text)
  const [error] = document.errors
  if (error !== undefined) throw unreadable(error.message.split('\n')[0] ?? '')
  if (document.contents !== null && !isMap(document.contents)) throw unreadable('it is not a list of keys')
  return document
}

function unreadable(why: string): EvhaError {
  return usage(
    `evnode.yaml cannot be read: ${why}`,
    'fix config/evnode.yaml of the sequencer, then try again',
  )
}

function spelledAs(map: YAMLMap, key: string): string {
  const found = map.items
    .map(({ key: one }) => (isScalar(one) ? String(one.value) : ''))
    .find((one) => one.toLowerCase() === key)
  return found ?? key
}

/** The path of a dotted key, in the document's own spelling. */
function pathOf(document: Document, key: string): string[] {
  const path: string[] = []
  let map: unknown = document.contents
  for (const part of key.split('.')) {
    const name: string = isMap(map) ? spelledAs(map as YAMLMap, part) : part
    path.push(name)
    map = isMap(map) ? map.get(name, true) : undefined
  }
  return path
}

/** The value of a dotted key; undefined when it is absent or empty. */
export function valueAt(document: Document, key: string): unknown {
  const path = pathOf(document, key)
  if (path.slice(0, -1).some((_, index) => !isMap(document.getIn(path.slice(0, index + 1), true)))) {
    return undefined
  }
  return document.getIn(path) ?? undefined
}

function setAt(document: Document, key: string, value: ConfigValue | readonly string[]): void {
  const path = pathOf(document, key)
  for (let length = 1; length < path.length; length += 1) {
    const section = path.slice(0, length)
    // An empty section (`raft:`) is null and cannot hold keys.
    if (document.hasIn(section) && !isMap(document.getIn(section, true))) {
      document.setIn(section, document.createNode({}))
    }
  }
  document.setIn(path, typeof value === 'object' ? document.createNode(value) : value)
}

/** The keys that evha may change in a node's configuration; all others stay as the operator wrote them. */
const ours =
  /^(pruning\.\w+|log\.\w+|instrumentation\.\w+|raft\.\w+|node\.\w+|da\.\w+|p2p\.listen_address|p2p\.peers|rpc\.address|signer\.signer_path)$/

export interface Merged {
  readonly text: string
  /** One line `key: old -> new` for each value that differs. */
  readonly diff: readonly string[]
}

/**
 * The configuration with some changed values; comments, order and everything else stay. Text becomes a number, a
 * boolean or a list when its key holds one, so that values from flags fit. Throws EvhaError (usage).
 */
export const mergeConfig = remembering((sourceYaml: string, changes: ConfigChanges): Merged => {
  const document = configDocument(sourceYaml)
  const diff: string[] = []
  for (const [key, wanted] of Object.entries(changes)) {
    if (!ours.test(key)) throw new Error(`evha does not touch ${key} of evnode.yaml`)
    const found = valueAt(document, key)
    const old = isSeq(found) ? (found.toJSON() as unknown) : found
    const value = alike(old, wanted instanceof Secret ? wanted.reveal().toString('utf8') : wanted)
    if (JSON.stringify(old) === JSON.stringify(value)) continue
    setAt(document, key, value)
    diff.push(`${key}: ${shown(key, old)} -> ${shown(key, value)}`)
  }
  return diff.length === 0
    ? { text: sourceYaml, diff }
    : { text: document.toString({ lineWidth: 0, flowCollectionPadding: false }), diff }
})

function alike(old: unknown, wanted: ConfigValue): ConfigValue | readonly string[] {
  if (typeof wanted !== 'string') return wanted
  if (Array.isArray(old)) return wanted.split(',').filter((entry) => entry !== '')
  if (typeof old === 'boolean' && (wanted === 'true' || wanted === 'false')) return wanted === 'true'
  if (typeof old === 'number' && /^\d+(\.\d+)?$/.test(wanted)) return Number(wanted)
  return wanted
}

function shown(key: string, value: unknown): string {
  if (key === 'da.auth_token' && value !== undefined && value !== '') return '[redacted]'
  if (value === undefined) return '(absent)'
  if (key === 'da.address' && value !== '') return withoutAddressKeys(String(value))
  return typeof value === 'string' && value !== '' ? value : JSON.stringify(value)
}

/** Every value of an evnode.yaml by its dotted key. Throws EvhaError (usage). */
export function configValues(text: string): ReadonlyMap<string, string> {
  const below = (key: string, value: unknown): (readonly [string, string])[] =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.entries(value).flatMap(([name, one]) => below(`${key}.${name.toLowerCase()}`, one))
      : [[key.slice(1), String(value ?? '')]]
  return new Map(below('', configDocument(text).toJS() ?? {}))
}

/** The configuration with the values that `other` has for these keys. */
export function withValuesOf(text: string, other: string, keys: readonly string[]): string {
  const [document, from] = [configDocument(text), configDocument(other)]
  for (const key of keys) {
    const value = valueAt(from, key) ?? ''
    setAt(document, key, (isSeq(value) ? value.toJSON() : value) as ConfigValue | string[])
  }
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}
