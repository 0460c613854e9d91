import { setTimeout as sleep } from 'node:timers/promises'
import { loginText, stopGroupArgv } from '../process-group.ts'
import { ChannelRefused, type Link } from './link.ts'
import { type KillableSession, plainExec } from './session.ts'
import type { Sessions } from './sessions.ts'
import type { SshLimits } from './target.ts'

/** What a killer needs to know of the command's connection. */
export interface KillPlace {
  readonly limits: SshLimits
  readonly link: Link
  readonly asRoot: boolean
  /** Sessions for killing commands: two beside those of ordinary commands. */
  readonly killers: Sessions
  /** Another link in place of this one. Throws as dialling does. */
  readonly fresh: () => Promise<Link>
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
  const text = loginText(stopGroupArgv(group, place.limits), place.asRoot)
  const killed = await kill(place, text).catch(() => undefined)
  // The channel's own end arrives at about the same time as the killer's.
  await Promise.race([watched.closed, sleep(500)])
  return killed === 0
}

/** The killer's exit code; undefined when its end was not seen in time. */
async function kill(place: KillPlace, text: string): Promise<number | null | undefined> {
  const { limits, killers } = place
  const boundMs = limits.termMs + limits.killMs + 6_000
  // Earlier killers need their time first, because hanging commands often come together.
  const roundsBefore = 1 + Math.floor(killers.waiting / killers.max)
  const slot = await killers.take(roundsBefore * boundMs)
  if (slot === undefined) return undefined
  const ended = killNow(place, text).finally(slot)
  return Promise.race([ended, sleep(boundMs, undefined, { ref: false })])
}

/** When the host accepts no more sessions, the killer gets a new link. */
async function killNow(place: KillPlace, text: string): Promise<number | null | undefined> {
  try {
    return (await plainExec(place.link, text)).code
  } catch (error) {
    if (!(error instanceof ChannelRefused)) return undefined
    return (await plainExec(await place.fresh(), text)).code
  }
}
