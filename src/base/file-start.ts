import { closeSync, openSync, readSync } from 'node:fs'

/** The first bytes of a file that the operator has named. It may be huge, or a pipe without an end. */
export function fileStart(path: string, bytesMax: number): Buffer {
  const bytes = Buffer.allocUnsafe(bytesMax)
  const file = openSync(path, 'r')
  try {
    for (let filled = 0; ; ) {
      const read = readSync(file, bytes, filled, bytesMax - filled, null)
      filled += read
      if (read === 0 || filled === bytesMax) return bytes.subarray(0, filled)
    }
  } finally {
    closeSync(file)
  }
}
