import { existsSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { usage } from '../../../base/errors.ts'

/** The absolute path of a new runbook. Throws EvhaError 'usage' when the file exists. */
export function newFile(file: string): string {
  const path = resolve(file)
  if (!existsSync(path)) return path
  throw usage(`${path} exists already; init overwrites nothing`, 'give another --out, or move the file away')
}

export function writeNew(path: string, text: string): void {
  try {
    // For the operator alone, because it names hosts, users and paths. With `wx` a file that was created meanwhile also
    // stays.
    writeFileSync(path, text, { mode: 0o600, flag: 'wx' })
  } catch (cause) {
    const code = String((cause as NodeJS.ErrnoException).code ?? cause)
    if (code === 'EEXIST') newFile(path)
    throw usage(`${path} cannot be written: ${code}`, 'give a path in an existing directory')
  }
}
