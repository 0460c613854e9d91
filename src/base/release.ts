// Hosts note the newest evha that has changed them, so that an older one does not put its own guards and proxies back.
import { readFileSync } from 'node:fs'
import { blocked, type EvhaError } from './errors.ts'

/** The version in package.json. Plans and rehearsals name this one, so that they outlast a new build. */
export const evhaRelease: string = (
  JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as { version: string }
).version

export const releaseFile = (paths: { readonly evha: string }) => `${paths.evha}/release`

const byAge = (one: string, other: string) => one.localeCompare(other, 'en', { numeric: true })

/** The newest of these notes, if it is newer than this evha; else null. Text that names no release does not count. */
export function newerRelease(notes: readonly (string | undefined)[]): string | null {
  const releases = notes.flatMap((note) => /^\d{1,6}\.\d{1,6}\.\d{1,6}/.exec(note ?? '')?.[0] ?? [])
  const newest = releases.sort(byAge).at(-1)
  return newest !== undefined && byAge(newest, evhaRelease) > 0 ? newest : null
}

export const outdatedInWords = (newer: string) =>
  `evha ${newer} has changed these hosts, and this is evha ${evhaRelease}`

/** `command` is the one that was refused, or the one that continues it. */
export const outdated = (newer: string, command: string): EvhaError =>
  blocked(
    `${outdatedInWords(newer)}, which would put its older files on them`,
    `install evha ${newer} or later, then \`${command}\`. To go on with this evha: \`${command} --confirm downgrade=CHAIN_ID\``,
  )
