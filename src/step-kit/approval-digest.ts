import { hash } from 'node:crypto'

/** Digest of the named fields to which an approval is bound; a change of any field makes the approval invalid. */
export function boundDigest(fields: Readonly<Record<string, unknown>>): string {
  const sorted = Object.entries(fields).sort(([a], [b]) => a.localeCompare(b))
  return hash('sha256', JSON.stringify(sorted))
}
