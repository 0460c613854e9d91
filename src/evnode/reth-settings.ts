// `trusted_nodes` in a reth.toml: the peers that ev-reth dials at its start, besides those of its flag. A client does not
// start with a wrong file, so a file in an unusual form is left alone.
import { idsIn } from './reth-network.ts'

export interface TrustedNodes {
  /** evha's entries: enodes by the name of their host in the runbook. */
  readonly own: ReadonlyMap<string, string>
  /** The ids in the operator's entries. */
  readonly others: readonly string[]
  /** The client talks to nobody else. */
  readonly isOnly: boolean
}

/** The bytes of a file from `from` up to `to` are to become `text`. */
export interface Splice {
  readonly from: number
  readonly to: number
  readonly text: string
}

const table = /^[ \t]*\[[ \t]*peers[ \t]*\][ \t]*(?:#.*)?\r?\n/m
const list = /^([ \t]*trusted_nodes[ \t]*=[ \t]*\[)((?:"[^"\n]*"|'[^'\n]*'|#[^\n]*\n|[\s,])*)\]/m
const ownLine = /\n[ \t]*"(enode:[^"\n]+)",? # evha: (\S+)\r?(?=\n)/g

const withoutComments = (text: string) => text.replace(/#.*/g, '')

/** Where the entries are, and what must be written around them in a file without the list. */
function placeIn(toml: string): { from: number; to: number; before: string; after: string } | null {
  const code = withoutComments(toml)
  if (/"""|'''/.test(code)) return null
  const header = table.exec(toml)
  const start = header === null ? toml.length : header.index + header[0].length
  const [section = ''] = toml.slice(start).split(/^[ \t]*\[/m)
  const found = list.exec(section)
  if (found !== null) {
    const [, opening = '', entries = ''] = found
    const from = start + found.index + opening.length
    return { from, to: from + entries.length, before: '', after: '' }
  }
  if (/\btrusted_nodes["']?\s*=/.test(code)) return null
  if (header === null && /^\s*(\[\s*["']?peers["']?\s*\]|["']?peers["']?\s*[.=])/m.test(code)) return null
  const before = `${header === null ? '\n[peers]\n' : ''}trusted_nodes = [`
  return { from: start, to: start, before, after: ']\n' }
}

/** null for a file that evha does not understand. */
export function trustedNodesIn(toml: string): TrustedNodes | null {
  const place = placeIn(toml)
  if (place === null) return null
  const entries = toml.slice(place.from, place.to)
  return {
    own: new Map([...entries.matchAll(ownLine)].map(([, enode = '', name = '']) => [name, enode])),
    others: idsIn(withoutComments(entries.replace(ownLine, ''))),
    isOnly: /^\s*(connect_)?trusted_nodes_only\s*=\s*true/m.test(toml),
  }
}

/** The change after which evha's entries are exactly `own`; null when there is nothing to change, or no way to. */
export function withOwnNodes(toml: string, own: TrustedNodes['own']): Splice | null {
  const place = placeIn(toml)
  if (place === null) return null
  const entries = toml.slice(place.from, place.to)
  const rest = entries.replace(ownLine, '')
  if (own.size === 0 && rest === entries) return null
  const lines = [...own].map(([name, enode]) => `\n    "${enode}", # evha: ${name}`).join('')
  const wanted = lines === '' ? rest.replace(/^\n$/, '') : `${lines}${/^\r?\n/.test(rest) ? '' : '\n'}${rest}`
  if (wanted === entries) return null
  const bytesTo = (index: number) => Buffer.byteLength(toml.slice(0, index))
  return { from: bytesTo(place.from), to: bytesTo(place.to), text: `${place.before}${wanted}${place.after}` }
}

export function spliced(toml: string, { from, to, text }: Splice): string {
  const bytes = Buffer.from(toml)
  return `${bytes.subarray(0, from)}${text}${bytes.subarray(to)}`
}
