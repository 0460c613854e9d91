import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isMap, isSeq, parseDocument } from 'yaml'

/** Writes a copy of a runbook with only these nodes, the first as the source if it has one. Returns its path. */
export function withSomeNodes(runbook: string, ...names: readonly string[]): string {
  const text = parseDocument(readFileSync(runbook, 'utf8'))
  const nodes = text.get('nodes')
  if (!isSeq(nodes)) throw new Error(`${runbook} lists no nodes`)
  const all = nodes.items
  nodes.items = names.map((name) => all.find((node) => isMap(node) && node.get('name') === name))
  if (text.has('source')) text.set('source', names[0])
  const path = join(dirname(runbook), `${names.join('-')}.yaml`)
  writeFileSync(path, String(text))
  return path
}

/** The same site with only these nodes. */
export const withOnly = <S extends { readonly runbook: string }>(site: S, ...names: string[]): S => ({
  ...site,
  names,
  runbook: withSomeNodes(site.runbook, ...names),
})
