import { writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { usage } from '../base/errors.ts'
import { fileStart } from '../runbook/file-text.ts'

/**
 * Writes a file for the operator alone, because it names hosts and paths. It replaces only an older file of the same
 * kind, which begins with `mark`. Returns its absolute path. Throws EvhaError 'usage'.
 */
export function writeOwn(file: string, text: string, mark: string): string {
  const path = resolve(file)
  refuseToOverwrite(path, mark)
  try {
    writeFileSync(path, text, { mode: 0o600 })
  } catch (cause) {
    throw usage(`${path} cannot be written: ${codeOf(cause)}`, 'give a path in an existing directory', {
      cause,
    })
  }
  return path
}

function refuseToOverwrite(path: string, mark: string): void {
  let before: string
  try {
    before = fileStart(path, Buffer.byteLength(mark)).toString()
  } catch {
    return
  }
  if (before === '' || before.startsWith(mark)) return
  throw usage(`${path} exists, but evha did not write it`, 'give another path, or remove the file')
}

const codeOf = (cause: unknown) => String((cause as NodeJS.ErrnoException).code ?? cause)
