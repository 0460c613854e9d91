import { setTimeout as sleep } from 'node:timers/promises'
import { stopGroupArgv } from '../process-group.ts'
import type { Link } from './link.ts'
import { type AsRoot, execAs, type KillableSession, outputOf } from './session.ts'
import type { Sessions } from './sessions.ts'
import type { SshLimits } from './target.ts'

/** What a killer needs to know of the command's connection. */
export interface KillPlace {
  readonly limits: SshLimits
  readonly link: Link
  readonly asRoot: AsRoot
  /** Sessions for killing commands: two beside those of ordinary commands. */
  readonly killers: Sessions
}

/** How long to wait for the group's number of a command that must stop. */
const groupWaitMs = 2_000

/** Kills the command's process group through a second command; true when all of it is gone. */
export async function stop(place: KillPlace, watched: KillableSession): Promise<boolean> {
  const groupBy = performance.now() + groupWaitMs
  while (watched.finder.group === undefined && watched.exit() === undefined && performance.now() < groupBy) {
    await sleep(20)
  }
  const { group } = watched.finder
  if (group === undefined) return watched.exit() !== undefined
  const killed = await kill(place, stopGroupArgv(group, place.limits)).catch(() => undefined)
  // The channel's own end arrives at about the same time as the killer's.
  await Promise.race([watched.closed, sleep(500)])
  return killed === 0
}

/** The killer's exit code; undefined when its end was not seen in time. */
async function kill(place: KillPlace, argv: readonly string[]): Promise<number | null | undefined> {
  const { limits, killers } = place
  const boundMs = limits.termMs + limits.killMs + 6_000
  // Earlier killers need their time first, because hanging commands often come together.
  const roundsBefore = 1 + Math.floor(killers.waiting / killers.max)
  const slot = await killers.take(roundsBefore * boundMs)
  if (slot === undefined) return undefined
  try {
    return (await outputOf(await execAs(place.link, argv, place.asRoot), boundMs))?.code
  } finally {
    slot()
  }
}
