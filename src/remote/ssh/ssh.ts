import type { Duplex } from 'node:stream'
import { type Command, reads, script } from '../../base/command.ts'
import { EvhaError, usage } from '../../base/errors.ts'
import type { FileToSend, Outcome, Remote, Running, Unknown } from '../remote.ts'
import { render } from '../render.ts'
import { sendCommand } from '../send.ts'
import { inOnePiece } from '../under-lease.ts'
import { type CommandChannel, outcomeOf, type StartedCommand, start, startIn } from './command.ts'
import { killersMax } from './connect.ts'
import { connectionTo } from './connection.ts'
import { ChannelRefused, type Link, LinkGone } from './link.ts'
import { Pace } from './pace.ts'
import { refused } from './refusals.ts'
import type { AsRoot } from './session.ts'
import { sessions } from './sessions.ts'
import { fitsBecoming, fitsShell } from './shell.ts'
import { shells } from './shells.ts'
import { type SshLimits, type SshTarget, sshLimits } from './target.ts'
import { tunnels } from './tunnel.ts'

export type { SshLimits, SshTarget } from './target.ts'

/** Every SSH server must accept packets of 35000 bytes (RFC 4253, 6.1); base64 and the launcher need some of them. */
export const commandBytesMax = 24_000

/**
 * A host over SSH. It connects at the first use and again after a lost link, and checks the host key every time.
 * Commands run as root: directly when the login is root, else through sudo.
 */
export function openSsh(target: SshTarget, adjusted: Partial<SshLimits> = {}): Remote {
  const given = { ...sshLimits, ...adjusted }
  const limits = { ...given, pace: new Pace(given.connectTimeoutMs) }
  const slots = sessions(limits.sessionsPerHostMax)
  const killers = sessions(killersMax)
  const waiting = shells(limits.shellsMax, slots, limits.pace)
  const connection = connectionTo(target, limits)

  const tunnel = tunnels(target, limits)

  const placeOn = ({ link, asRoot }: { link: Link; asRoot: AsRoot }): CommandChannel => ({
    target,
    limits,
    link,
    asRoot,
    killers,
    retire: () => connection.retire(link),
  })

  /** Reserves a waiting shell; undefined if none waits, or after an abort. */
  const lend = async (signal: AbortSignal | undefined) => {
    const connected = await unlessAborted(connection.use(), signal)
    if (connected === undefined) return undefined
    const lent = await waiting.take(connected.link, connected.asRoot)
    if (lent === undefined) return undefined
    if (signal?.aborted !== true) return { ...lent, connected }
    lent.giveBack()
    return undefined
  }

  /**
   * Runs a command in a waiting shell; undefined when the command needs a session of its own, which also reports an
   * abort.
   */
  const inShell = async (command: Command, signal: AbortSignal | undefined): Promise<Outcome | undefined> => {
    const lent = fitsShell(command) ? await lend(signal) : undefined
    if (lent === undefined) return undefined
    const { shell, connected, giveBack } = lent
    return outcomeOf(placeOn(connected), command, signal, shell.run(command)).finally(giveBack)
  }

  /** Makes a waiting shell become the command, with its streams; undefined as above. */
  const becoming = async (
    command: Command,
    signal: AbortSignal | undefined,
  ): Promise<StartedCommand | undefined> => {
    const lent = fitsBecoming(command) ? await lend(signal) : undefined
    if (lent === undefined) return undefined
    const { shell, connected } = lent
    const { session, stdout } = shell.become(command)
    waiting.replace(connected.link, connected.asRoot)
    return startIn(placeOn(connected), command, signal, { session, stdout, keepStdout: false })
  }

  /** Waits for a session and a connection, then starts the command. */
  const begin = async (command: Command, signal: AbortSignal | undefined, keepStdout: boolean) => {
    const slot = await slots.take(limits.pace.limitMs(command.timeoutMs), signal)
    if (slot === undefined) return notStarted(target, command, signal)
    try {
      const started = await startSomewhere(command, signal, keepStdout)
      if ('kind' in started) slot()
      else void started.done.then(slot, slot)
      return started
    } catch (error) {
      slot()
      throw error
    }
  }

  /** Tries once more over a new connection when the link is dead or the host accepts no more sessions. */
  const startSomewhere = async (
    command: Command,
    signal: AbortSignal | undefined,
    keepStdout: boolean,
  ): Promise<StartedCommand | Unknown> => {
    for (let attempt = 1; ; attempt += 1) {
      const connected = await unlessAborted(connection.use(), signal)
      if (connected === undefined) return notStarted(target, command, signal)
      const { link } = connected
      const startedAt = performance.now()
      try {
        return await start(placeOn(connected), command, signal, keepStdout)
      } catch (error) {
        if (error instanceof LinkGone && !error.sent && attempt === 1) continue
        if (error instanceof LinkGone) {
          return lostAtStart(target, command, performance.now() - startedAt)
        }
        if (!(error instanceof ChannelRefused)) throw error
        connection.retire(link)
        if (attempt === 2) throw noSession(target, error)
      }
    }
  }

  const run = async (given: Command, signal?: AbortSignal): Promise<Outcome> => {
    const command = inOnePiece(given)
    refuseTooLong(target, command)
    const inOne = await inShell(command, signal)
    if (inOne !== undefined) return inOne
    const started = await begin(command, signal, true)
    return 'kind' in started ? started : started.done
  }

  return {
    name: target.name,
    login: connection.login,
    run,
    async stream(given: Command, signal?: AbortSignal): Promise<Running> {
      const command = inOnePiece(given)
      refuseTooLong(target, command)
      const started = (await becoming(command, signal)) ?? (await begin(command, signal, false))
      if ('kind' in started) {
        throw new EvhaError({
          kind: started.why === 'aborted' ? 'interrupted' : 'unreachable',
          message: started.message,
          changedAnything: started.why === 'linkLost' ? 'unknown' : 'no',
          retryable: true,
          hint: 'type the command again',
        })
      }
      // When the host did not run the command, `done` throws.
      if (!(await started.launched)) {
        started.stdout.resume()
        await started.done
      }
      return started
    },
    send: (file: FileToSend, path: string, signal?: AbortSignal) => run(sendCommand(file, path), signal),
    async tunnel(to: { host: string; port: number }): Promise<Duplex> {
      const { link } = await connection.use()
      return tunnel(link, to)
    },
    async sshd() {
      const { link } = await connection.use()
      if (link.hostKey !== '') return { port: target.port, hostKey: link.hostKey }
      // What a verified host says of itself is as good as what it shows.
      const keys = await run(
        reads(
          'read the host key',
          script('cat /etc/ssh/ssh_host_ed25519_key.pub /etc/ssh/ssh_host_*_key.pub'),
        ),
      )
      return {
        port: target.port,
        hostKey: /^\S+ \S+/.exec(keys.kind === 'finished' ? keys.stdout : '')?.[0] ?? '',
      }
    },
    async ready(commands: number): Promise<void> {
      const connected = await connection.use().catch(() => undefined)
      if (connected !== undefined) await waiting.ready(connected.link, connected.asRoot, commands)
    },
    async close(): Promise<void> {
      waiting.drop()
      await connection.close()
    },
  }
}

/** undefined when the abort came first. */
async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T | undefined> {
  if (signal === undefined) return work
  if (signal.aborted) {
    work.catch(() => {})
    return undefined
  }
  return new Promise((resolve, reject) => {
    const leave = (): void => resolve(undefined)
    signal.addEventListener('abort', leave, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', leave))
  })
}

function lostAtStart(target: SshTarget, command: Command, durationMs: number): Unknown {
  const message = `the connection to ${target.name} was lost at the start of this command: ${command.says}`
  return { kind: 'unknown', why: 'linkLost', message, durationMs }
}

function noSession(target: SshTarget, cause: Error): EvhaError {
  return refused(
    target,
    `its sshd refuses another session (${cause.message})`,
    'set MaxSessions to 2 or more in its sshd_config, and check who else is logged in as this user',
    cause,
  )
}

function notStarted(target: SshTarget, command: Command, signal: AbortSignal | undefined): Unknown {
  const aborted = signal?.aborted === true
  const why = aborted ? 'it was cancelled first' : 'no SSH session was free in time'
  return {
    kind: 'unknown',
    why: aborted ? 'aborted' : 'timeout',
    message: `on ${target.name}, "${command.says}" was not started: ${why}`,
    durationMs: 0,
  }
}

function refuseTooLong(target: SshTarget, command: Command): void {
  const bytes = Buffer.byteLength(render(command))
  if (bytes <= commandBytesMax) return
  throw usage(
    `a command for ${target.name} is ${bytes} bytes long ("${command.says}"); hosts take ${commandBytesMax}`,
    'this is a bug in evha: the content belongs in stdin',
  )
}
