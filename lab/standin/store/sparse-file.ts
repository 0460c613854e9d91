import { randomBytes } from 'node:crypto'
import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs'

/** The database's head of its logs: a key id and a nonce. */
export const fileHeadBytes = 20

/**
 * Makes a preallocated file with its full apparent size but hardly any blocks on the disk (node.md: Database files).
 * Returns its descriptor.
 */
export function createSparse(path: string, sizeBytes: number): number {
  const fd = openSync(path, 'w+', 0o600)
  writeSync(fd, randomBytes(fileHeadBytes), 0, fileHeadBytes, 0)
  ftruncateSync(fd, sizeBytes)
  return fd
}

/** Shrinks an empty preallocated file as a clean stop does. */
export function shrinkToHead(path: string): void {
  const fd = openSync(path, 'r+')
  ftruncateSync(fd, fileHeadBytes)
  closeSync(fd)
}
