import { randomBytes } from 'node:crypto'
import { basename, dirname, join } from 'node:path'
import { syncDirectory, writeAtomically, writeInPlace } from '../base/atomic-write.ts'

/**
 * Replaces a file as a whole: after a crash at any moment it has either the old or the new content on the disk. The
 * temporary file is in the same directory and is removed after an error.
 */
export function replaceFile(path: string, content: string | Buffer, mode = 0o600): void {
  const directory = dirname(path)
  const temporary = join(directory, `.${basename(path)}.${randomBytes(6).toString('hex')}.new`)
  writeAtomically(path, content, { flag: 'wx', mode }, temporary)
  syncDirectory(directory)
}

/** Writes a new file and syncs it; fails when it exists. Its name is durable only after syncDirectory. */
export function writeNewFile(path: string, content: string | Buffer, mode = 0o600): void {
  writeInPlace(path, content, { flag: 'wx', mode })
}
