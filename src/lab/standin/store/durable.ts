import { closeSync, fsyncSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { writeAtomically } from '../../../base/atomic-write.ts'

/** Replaces a file so that a power cut leaves the new one: its name is on the disk too. */
export function writeDurably(path: string, content: string | Buffer): void {
  writeAtomically(path, content)
  syncDirectory(dirname(path))
}

export function syncDirectory(dir: string): void {
  const fd = openSync(dir, 'r')
  try {
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}
