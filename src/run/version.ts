import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { evhaRelease } from '../base/release.ts'
import { installedIn } from './installed.ts'

/** script/bundle.mjs writes it, unless the commit is the release. */
const commitFile = join(installedIn, 'dist', 'commit')

/** The same with the commit of a build between releases. */
export const evhaVersion: string = existsSync(commitFile)
  ? `${evhaRelease}+${readFileSync(commitFile, 'utf8').trim()}`
  : evhaRelease

/** Whether the plans and rehearsals of that version hold for this one. Their state machine is compared apart. */
export const acceptsRelease = (version: string): boolean =>
  [evhaRelease, '0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0'].includes(version)
