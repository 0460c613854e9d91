import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { RunFiles } from './runs.ts'
import { replaceFile } from './write-file.ts'

/** When the operator put a run away, and who it was. */
export interface PutAway {
  /** ISO. */
  readonly at: string
  /** `user@workstation`. */
  readonly by: string
}

/** Beside the journal, so that a damaged journal or one of another evha version can be put away too. */
const markOf = ({ dir }: Pick<RunFiles, 'dir'>) => join(dir, 'put-away')

/** null when the run was not put away, or was continued later. */
export function putAwayMark(files: Pick<RunFiles, 'dir'>): PutAway | null {
  if (!existsSync(markOf(files))) return null
  const [at = '', by = ''] = readFileSync(markOf(files), 'utf8').trim().split(' ')
  return { at, by }
}

export const markPutAway = (files: Pick<RunFiles, 'dir'>, { at, by }: PutAway, through?: 'abort'): void =>
  replaceFile(markOf(files), `${at} ${by}${through === undefined ? '' : ` ${through}`}\n`)

/** An abort has put the run away, so its hosts still wait for their clean-up. */
export const isSuspended = (files: Pick<RunFiles, 'dir'>): boolean =>
  existsSync(markOf(files)) && readFileSync(markOf(files), 'utf8').endsWith(' abort\n')

/** Removes the mark when the run continues. */
export const takeUpAgain = (files: Pick<RunFiles, 'dir'>): void => rmSync(markOf(files), { force: true })
