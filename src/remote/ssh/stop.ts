import { setTimeout as sleep } from 'node:timers/promises'
import { sh } from '../../base/command.ts'
import { stopGroupArgv } from '../process-group.ts'
import type { Link } from './link.ts'
import { type AsRoot, execAs, type KillableSession, outputOf } from './session.ts'
import type { Sessions } from './sessions.ts'
import type { HostLimits } from './target.ts'

/** What a killer needs to know of the command's connection. */
export interface KillPlace {
  readonly limits: HostLimits
  readonly link: Link
  readonly asRoot: AsRoot
  /** Sessions for killing commands: two beside those of ordinary commands. */
  readonly killers: Sessions
}

/** How long to wait for the group's number of a command that must stop. */
const groupWaitMs = 2_000

/** Kills the command's process group through a second command; true when all of it is gone. */
export async function stop(place: KillPlace, watched: KillableSession): Promise<boolean> {
  const groupBy = performance.now() + groupWaitMs + place.limits.pace.slackMs
  while (watched.finder.group === undefined && watched.exit() === undefined && performance.now() < groupBy) {
    await sleep(20)
  }
  const { group } = watched.finder
  if (group === undefined) return watched.exit() !== undefined
  const killed = await beside(place, stopGroupArgv(group, place.limits)).catch(() => undefined)
  // The channel's own end arrives at about the same time as the killer's.
  await Promise.race([watched.closed, sleep(500)])
  return killed === 0
}

/** Whether a command still computes or waits for a disk. */
export async function isAtWork(place: KillPlace, { finder: { group } }: KillableSession): Promise<boolean> {
  if (group === undefined) return false
  return (await beside(place, sh('is-at-work.sh', { group: group.id })).catch(() => undefined)) === 0
}

/** Runs a program beside the ordinary commands. Returns its exit code; undefined when its end was not seen in time. */
async function beside(place: KillPlace, argv: readonly string[]): Promise<number | null | undefined> {
  const { limits, killers } = place
  const boundMs = limits.pace.limitMs(limits.termMs + limits.killMs + 6_000)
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
