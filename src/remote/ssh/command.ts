import type { Readable } from 'node:stream'
import type { Command } from '../../base/command.ts'
import { limits } from '../../base/limits.ts'
import { Secret } from '../../base/secret.ts'
import { duration } from '../../base/time-words.ts'
import { type Captured, capture, drain } from '../capture.ts'
import type { Outcome, Running, Unknown } from '../remote.ts'
import type { Channel, Exit } from './link.ts'
import { commandRefused } from './refusals.ts'
import { type KillableSession, launch, type WatchedSession } from './session.ts'
import { isAtWork, type KillPlace, stop } from './stop.ts'
import type { SshTarget } from './target.ts'

/** The connection for a command and its settings. */
export interface CommandChannel extends KillPlace {
  readonly target: SshTarget
  /** Takes no more commands on this link, because a process may still hold one of its sessions. */
  readonly retire: () => void
}

/** A started command. `done` rejects with EvhaError `refused` when the host did not run it. */
export type StartedCommand = Running & { readonly launched: Promise<boolean> }

/**
 * Starts a command on a link. With `keepStdout` its output is captured; otherwise the caller reads `stdout`. Throws
 * ChannelRefused when the host opens no session; nothing happened then.
 */
export async function start(
  place: CommandChannel,
  command: Command,
  signal: AbortSignal | undefined,
  keepStdout: boolean,
): Promise<StartedCommand> {
  const session = await launch(place.link, command.argv, place.asRoot)
  return startIn(place, command, signal, { session, stdout: session.channel, keepStdout })
}

/** The same in a session that already runs the command. */
export function startIn(
  place: CommandChannel,
  command: Command,
  signal: AbortSignal | undefined,
  { session, stdout, keepStdout }: { session: WatchedSession; stdout: Readable; keepStdout: boolean },
): StartedCommand {
  const startedAt = performance.now()
  const { channel, launched } = session
  const bytesMax = command.outputBytesMax ?? limits.outputBytesMax
  const [out, err] = [capture(bytesMax), capture(bytesMax)]
  session.captureStderr(err)
  if (keepStdout) drain(stdout, out)
  const done = outcomeOf(place, command, signal, { ...session, out, err, startedAt })
  done.catch(() => {
    // The caller of `done` handles the error, if there is a caller.
  })
  feed(channel, command.stdin, keepStdout)
  return { stdin: channel, stdout, done, launched }
}

/** A running command, its output so far, and its start by `performance.now()`. */
export interface RunningCommand extends KillableSession {
  readonly out: Captured
  readonly err: Captured
  readonly startedAt: number
}

/** Waits for the end of a running command, or stops it. Throws EvhaError `refused` when the host never ran it. */
export async function outcomeOf(
  place: CommandChannel,
  command: Command,
  signal: AbortSignal | undefined,
  going: RunningCommand,
): Promise<Outcome> {
  const stopped = await endOf(place, command, signal, going)
  const durationMs = performance.now() - going.startedAt
  if (stopped !== undefined) return { ...stopped, durationMs }
  const exit = going.exit()
  if (exit === undefined) return { ...linkLost(place, command), durationMs }
  const { out, err } = going
  if (going.finder.group === undefined) throw commandRefused(place.target, place.asRoot !== false, err.text())
  return {
    kind: 'finished',
    exitCode: exit.code,
    ...(exit.signal === undefined ? {} : { signal: exit.signal }),
    stdout: out.text(),
    stderr: err.text(),
    truncated: out.truncated || err.truncated,
    durationMs,
  }
}

function feed(channel: Channel, stdin: Command['stdin'], close: boolean): void {
  if (stdin !== undefined) channel.end(stdin instanceof Secret ? stdin.reveal() : stdin)
  else if (close) channel.end()
}

function linkLost(place: CommandChannel, command: Command): Omit<Unknown, 'durationMs'> {
  const message = `the connection to ${place.target.name} was lost during this command: ${command.says}`
  return { kind: 'unknown', why: 'linkLost', message }
}

/**
 * Waits for the command's end. Returns undefined when the end was seen or the link is lost, else why the command must
 * stop.
 */
async function endOf(
  place: CommandChannel,
  command: Command,
  signal: AbortSignal | undefined,
  watched: KillableSession,
): Promise<Omit<Unknown, 'durationMs'> | undefined> {
  const startedAt = performance.now()
  const why = await endOrStall(place, command, signal, watched)
  if (why === undefined) return undefined
  const tookMs = performance.now() - startedAt
  if (!place.link.alive) return linkLost(place, command)

  const endedByItself = watched.exit() !== undefined
  const gone = await stop(place, watched)
  if (!gone) place.retire()
  watched.drop()
  const exit = watched.exit()
  if (endedByItself || (exit !== undefined && !wasKilled(exit))) return undefined

  const { name } = place.target
  const reason = why === 'timeout' ? `did not end within ${limitInWords(command, tookMs)}` : 'was stopped'
  const after = gone ? 'nothing of it is left running' : 'it may still be running'
  return { kind: 'unknown', why, message: `on ${name}, "${command.says}" ${reason}; ${after}` }
}

const limitInWords = ({ timeoutMs }: Command, tookMs: number) =>
  tookMs < 2 * timeoutMs
    ? `${timeoutMs} ms`
    : `${timeoutMs} ms, nor in the ${duration(tookMs)} that evha waited`

/** A command at work gets its limit this many times. */
const limitsMax = 6

/** A limit runs out only for a command that does nothing. A limit below the usual one is a probe's, and holds as it is. */
async function endOrStall(
  place: CommandChannel,
  { timeoutMs }: Command,
  signal: AbortSignal | undefined,
  watched: KillableSession,
): Promise<'timeout' | 'aborted' | undefined> {
  const { pace, workTimeoutMinMs } = place.limits
  let waitMs = pace.limitMs(timeoutMs)
  for (let round = 1; ; round += 1) {
    const why = await endOrStop(watched.closed, waitMs, signal)
    if (why !== 'timeout' || pace.isUrgent || timeoutMs < workTimeoutMinMs || round === limitsMax) return why
    const isLoggingIn = round === 1 && watched.finder.group === undefined
    if (!isLoggingIn && !(await isAtWork(place, watched))) return why
    waitMs = timeoutMs
  }
}

/** TERM and KILL, as a signal or as the exit code of a shell or sudo. */
function wasKilled({ code, signal }: Exit): boolean {
  return code === null ? signal === 'SIGTERM' || signal === 'SIGKILL' : code === 143 || code === 137
}

async function endOrStop(
  closed: Promise<void>,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<'timeout' | 'aborted' | undefined> {
  if (signal?.aborted === true) return 'aborted'
  return new Promise((resolve) => {
    const settle = (why: 'timeout' | 'aborted' | undefined): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      resolve(why)
    }
    const abort = (): void => settle('aborted')
    const timer = setTimeout(() => settle('timeout'), timeoutMs)
    signal?.addEventListener('abort', abort, { once: true })
    void closed.then(() => settle(undefined))
  })
}
