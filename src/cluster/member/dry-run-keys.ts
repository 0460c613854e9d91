import { hash } from 'node:crypto'
import { peerIdOfPublicKey } from '../../evnode/peer-id.ts'

/** A key of the right length for a node without one, so that a dry run can show the files with a peer id. */
const dryRunKey = (name: string) => hash('sha256', `evha, on paper: ${name}`, 'buffer')

/** Public node keys, base64, by node name, with a paper key for each missing one (''). */
export function withDryRunKeys(keys: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(keys).map(([name, key]) => [name, key === '' ? dryRunKey(name).toString('base64') : key]),
  )
}

/** The changed lines of each node's config; a node's name stands for a peer id that does not exist yet. */
export function withoutDryRunIds(
  diff: Readonly<Record<string, readonly string[]>>,
): Record<string, readonly string[]> {
  const ids = Object.keys(diff).map((name) => [name, peerIdOfPublicKey(dryRunKey(name))] as const)
  const named = (line: string) =>
    ids.reduce((text, [name, id]) => text.replaceAll(id, `<peer id of ${name}>`), line)
  return Object.fromEntries(Object.entries(diff).map(([name, lines]) => [name, lines.map(named)]))
}
