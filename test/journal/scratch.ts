import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EvhaError } from '../../src/base/errors.ts'

const made: string[] = []

/** A new empty directory, removed after the tests of the file. */
export function scratch(): string {
  const dir = mkdtempSync(join(tmpdir(), 'evha-journal-'))
  made.push(dir)
  return dir
}

export function removeScratch(): void {
  for (const dir of made.splice(0)) rmSync(dir, { recursive: true, force: true, maxRetries: 3 })
}

/** The EvhaError that a function throws; the test fails for any other error, or none. */
export function refusedBy(act: () => unknown): EvhaError {
  try {
    act()
  } catch (error) {
    if (error instanceof EvhaError) return error
    throw error
  }
  throw new Error('nothing was refused')
}
