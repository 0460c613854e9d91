import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hostFiles } from '../../lab/layout.ts'

/** One signed header, as the stand-in recorded it before sending it. */
export interface SignedHeader {
  readonly host: string
  readonly height: number
  readonly hash: string
}

interface Noted extends SignedHeader {
  readonly what: 'signed' | 'kept'
}

/** Every signed header on all hosts of a lab, in each host's order. */
export function signedHeaders(root: string): SignedHeader[] {
  return noted(root)
    .filter(({ what }) => what === 'signed')
    .map(({ host, height, hash }) => ({ host, height, hash }))
}

/** Heights for which two different headers were signed and stored: a fork. */
export function heightsSignedTwice(root: string): number[] {
  return heightsTwice(noted(root).filter(({ what }) => what === 'kept'))
}

/**
 * Heights with a signed header that no store has, besides the valid one: the leader died between signature and quorum.
 * The real node does the same (node.md: Path of a block), and nobody outside of Raft can see it.
 */
export function heightsSignedInVain(root: string): number[] {
  const all = noted(root)
  const forked = heightsTwice(all.filter(({ what }) => what === 'kept'))
  return heightsTwice(all).filter((height) => !forked.includes(height))
}

/** The highest block that a host keeps, from any signer; 0 before the first. */
export const lastKept = (root: string, host: string): number =>
  Math.max(0, ...notedBy(root, host).flatMap(({ what, height }) => (what === 'kept' ? [height] : [])))

/** Heights with more than one hash, ascending. */
export function heightsTwice(headers: readonly Pick<SignedHeader, 'height' | 'hash'>[]): number[] {
  const hashes = new Map<number, Set<string>>()
  for (const { height, hash } of headers) hashes.set(height, (hashes.get(height) ?? new Set()).add(hash))
  return [...hashes]
    .filter(([, seen]) => seen.size > 1)
    .map(([height]) => height)
    .sort((a, b) => a - b)
}

const noted = (root: string): Noted[] => readdirSync(root).flatMap((host) => notedBy(root, host))

function notedBy(root: string, host: string): Noted[] {
  const path = hostFiles(join(root, host)).signed
  // The text after the last newline is an incomplete line.
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
  return lines.map((line) => ({ ...(JSON.parse(line) as Omit<Noted, 'host'>), host }))
}
