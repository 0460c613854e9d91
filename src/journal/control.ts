import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { EvhaError } from '../base/errors.ts'
import { replaceFile } from './write-file.ts'

/** A request to the run from another terminal: to stop at the next safe point, or to go back. */
export type Control = 'pause' | 'abort'

const path = (runDir: string): string => join(runDir, 'control')

/** The present request; any other text in the file counts as none. */
export function readControl(runDir: string): Control | undefined {
  let text: string
  try {
    text = readFileSync(path(runDir), 'utf8').trim()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
  return text === 'pause' || text === 'abort' ? text : undefined
}

/** Writes a request. A `pause` does not replace an earlier `abort`. */
export function writeControl(runDir: string, control: Control): void {
  if (control === 'pause' && readControl(runDir) === 'abort') return
  try {
    replaceFile(path(runDir), `${control}\n`)
  } catch (cause) {
    throw new EvhaError(
      {
        kind: 'failed',
        message: `the run could not be asked to ${control}: ${cause instanceof Error ? cause.message : String(cause)}`,
        changedAnything: 'no',
        retryable: true,
        hint: 'make room on the disk and type it again; or press Ctrl-C in the terminal of the run',
      },
      { cause },
    )
  }
}

/** Removes a request that the run has received. */
export function clearControl(runDir: string): void {
  rmSync(path(runDir), { force: true })
}
