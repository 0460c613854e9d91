import { isDeepStrictEqual } from 'node:util'
import { type Document, isAlias, isMap, isNode, isSeq, parseDocument, type YAMLMap } from 'yaml'
import { isObject } from './json.ts'

const parsed = (text: string) => parseDocument(text, { merge: true, logLevel: 'error' })

/** Empty for a broken file. */
function servicesIn(document: Document): Readonly<Record<string, unknown>> {
  try {
    const all: unknown = document.errors.length === 0 ? document.toJS() : null
    return isObject(all) && isObject(all['services']) ? all['services'] : {}
  } catch {
    // The parser accepts an alias without its anchor.
    return {}
  }
}

/** Whether another service of a compose file takes its settings from this one. */
export const isExtended = (text: string, service: string): boolean =>
  Object.entries(servicesIn(parsed(text))).some(([name, settings]) => {
    const base = isObject(settings) ? settings['extends'] : undefined
    return name !== service && (isObject(base) ? base['service'] : base) === service
  })

/**
 * A compose file in which a service has one more volume. The rest of the text stays, because parsers disagree on values
 * such as 0440. Null when the file is broken or does not define the service, and when other services would inherit the volume.
 */
export function withVolume(text: string, service: string, volume: string): string | null {
  const document = parsed(text)
  const services = servicesIn(document)
  const [own, settings] = [document.getIn(['services', service]), services[service]]
  if (!isMap(own) || !isObject(settings) || isExtended(text, service)) return null
  const before: readonly unknown[] = Array.isArray(settings['volumes']) ? settings['volumes'] : []
  const added = volume.replaceAll('$', () => '$$')
  const edited = spliced(text, own, before, added)
  const wanted = { ...services, [service]: { ...settings, volumes: [...before, added] } }
  return edited !== null && isDeepStrictEqual(servicesIn(parsed(edited)), wanted) ? edited : null
}

function spliced(text: string, own: YAMLMap, before: readonly unknown[], added: string): string | null {
  const put = (words: string, from: number, to = from) => text.slice(0, from) + words + text.slice(to)
  const newLineAt = (at: number) =>
    `${text.includes('\r\n') ? '\r' : ''}\n${' '.repeat(at - text.lastIndexOf('\n', at) - 1)}`
  const volumes = own.get('volumes')
  if (isSeq(volumes)) {
    const word = /^[\w./:-]+$/.test(added) ? added : JSON.stringify(added)
    const [start, last] = [rangeOf(volumes)[0], volumes.items.at(-1)]
    if (last === undefined) return put(word, start + 1)
    const end = text.slice(0, rangeOf(last)[1]).trimEnd().length
    if (volumes.flow === true) return put(`, ${word}`, end)
    return put(`${newLineAt(start)}- ${word}`, end + text.slice(end).search(/\r?\n|$/))
  }
  // The list comes from an anchor, which other services share, so the service gets a copy. A number might change in it.
  const list = JSON.stringify([...before, added])
  if (/":-?\d/.test(list)) return null
  if (isAlias(volumes)) return put(list, ...rangeOf(volumes))
  const [start] = rangeOf(own)
  return own.flow === true
    ? put(` volumes: ${list},`, start + 1)
    : put(`volumes: ${list}${newLineAt(start)}`, start)
}

function rangeOf(node: unknown): readonly [start: number, end: number] {
  const [start = 0, end = 0] = (isNode(node) ? node.range : null) ?? []
  return [start, end]
}
