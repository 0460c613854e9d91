import { dirname } from 'node:path'
import { syncDirectory, writeAtomically } from '../../../src/base/atomic-write.ts'

/** Replaces a file so that a power cut leaves the new one: its name is on the disk too. */
export function writeDurably(path: string, content: string | Buffer): void {
  writeAtomically(path, content)
  syncDirectory(dirname(path))
}
