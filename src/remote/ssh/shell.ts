import { isUtf8 } from 'node:buffer'
import { PassThrough, type Readable } from 'node:stream'
import type { Command } from '../../base/command.ts'
import { limits } from '../../base/limits.ts'
import { Secret } from '../../base/secret.ts'
import { type Captured, capture } from '../capture.ts'
import { groupFinder, type StdinMode, waitingShellArgv, waitingShellLine } from '../process-group.ts'
import type { RunningCommand } from './command.ts'
import type { Exit, Link } from './link.ts'
import type { Pace } from './pace.ts'
import { type AsRoot, launch, newNonce, type WatchedSession } from './session.ts'

/**
 * A shell on the host that runs short commands one after the other, without a channel, a login and start-up files for
 * each.
 */
export interface WaitingShell {
  /** False once its session is over. */
  readonly alive: boolean
  /** Resolves when its session is over. Never rejects. */
  readonly closed: Promise<void>
  /** Runs a command; the next one only after its end. */
  run(command: Command): RunningCommand
  /** Becomes a command with the session's own streams. The shell cannot run anything after it. */
  become(command: Command): { readonly session: WatchedSession; readonly stdout: Readable }
  end(): void
}

/** The host reads the line byte by byte, so a long one is faster in a session of its own. */
const lineBytesMax = 16_384

/** How to pass a command's stdin; undefined when a shell variable cannot hold it. */
function feedingOf({ stdin }: Command): StdinMode | undefined {
  if (stdin === undefined) return 'nothing'
  const bytes = Buffer.from(stdin instanceof Secret ? stdin.reveal() : stdin)
  return isUtf8(bytes) && !bytes.includes(0) ? { text: bytes.toString() } : undefined
}

const fitsLine = (argv: Command['argv'], feeding: StdinMode): boolean =>
  Buffer.byteLength(waitingShellLine(argv, '', feeding)) <= lineBytesMax

/**
 * Whether a waiting shell can run this command: it must be short, and a shell variable must be able to hold its stdin.
 */
export function fitsShell(command: Command): boolean {
  const feeding = feedingOf(command)
  return feeding !== undefined && fitsLine(command.argv, feeding)
}

/** Whether a waiting shell can become this command. */
export function fitsBecoming({ argv }: Command): boolean {
  return fitsLine(argv, 'become')
}

/** Opens a waiting shell; undefined when the host did not run it. Throws ChannelRefused, LinkGone. */
export async function openShell(link: Link, asRoot: AsRoot, pace: Pace): Promise<WaitingShell | undefined> {
  const startedAt = performance.now()
  const session = await launch(link, waitingShellArgv, asRoot)
  const { channel, closed } = session
  let turn: ShellTurn | undefined
  let alive = true
  const read = (bytes: Buffer): void => turn?.stdout(bytes)
  channel.on('data', read)
  session.captureStderr({ add: (bytes) => turn?.stderr(bytes) })
  void closed.then(() => {
    alive = false
    turn?.lost()
  })
  if (!(await session.launched)) {
    session.drop()
    return undefined
  }
  pace.opened(performance.now() - startedAt)
  return {
    get alive() {
      return alive
    },
    closed,
    run(command) {
      const feeding = feedingOf(command)
      turn = newTurn(command.outputBytesMax ?? limits.outputBytesMax, pace, () => {
        alive = false
        session.drop()
      })
      if (alive && feeding !== undefined) channel.write(waitingShellLine(command.argv, turn.mark, feeding))
      else turn.lost()
      return turn.going
    },
    become({ argv }) {
      channel.off('data', read)
      // The PassThrough keeps the first output until a reader listens.
      const stdout = channel.pipe(new PassThrough())
      channel.write(waitingShellLine(argv, '', 'become'))
      return { session, stdout }
    },
    end: () => channel.end(),
  }
}

interface ShellTurn {
  readonly mark: string
  readonly going: RunningCommand
  stdout(bytes: Buffer): void
  stderr(bytes: Buffer): void
  lost(): void
}

/** One command of a waiting shell: it ends with its mark on both outputs, or with the shell. */
function newTurn(bytesMax: number, pace: Pace, drop: () => void): ShellTurn {
  const startedAt = performance.now()
  const mark = newNonce()
  const finder = groupFinder(mark)
  const [out, err] = [capture(bytesMax), capture(bytesMax)]
  let [exit, code, ended]: [Exit | undefined, string, boolean] = [undefined, '', false]
  let close: () => void = () => {}
  const closed = new Promise<void>((resolve) => {
    close = resolve
  })
  const bothEnded = (): void => {
    if (!ended || !code.endsWith('\n')) return
    exit = { code: Number(code), signal: undefined }
    close()
  }
  const outUntil = untilMark(`${mark} `, out)
  const errUntil = untilMark(`${mark}\n`, {
    add(bytes) {
      const wasStarted = finder.group !== undefined
      err.add(finder.feed(bytes))
      if (!wasStarted && finder.group !== undefined) pace.started(performance.now() - startedAt)
    },
  })
  return {
    mark,
    going: {
      finder,
      closed,
      exit: () => exit,
      drop: () => (exit === undefined ? drop() : undefined),
      out,
      err,
      startedAt,
    },
    stdout(bytes) {
      code += outUntil(bytes)?.toString('latin1') ?? ''
      bothEnded()
    },
    stderr(bytes) {
      if (ended || errUntil(bytes) === undefined) return
      ended = true
      err.add(finder.rest())
      bothEnded()
    },
    lost: close,
  }
}

/**
 * Passes bytes on until the mark, which may be split over several chunks. Then it returns the bytes after the mark, and
 * all later ones.
 */
export function untilMark(mark: string, into: Pick<Captured, 'add'>): (bytes: Buffer) => Buffer | undefined {
  const wanted = Buffer.from(mark)
  let held: Buffer = Buffer.alloc(0)
  let found = false
  return (bytes) => {
    if (found) return bytes
    held = Buffer.concat([held, bytes])
    const at = held.indexOf(wanted)
    const sure = at >= 0 ? at : held.length - begunBytes(held, wanted)
    if (sure > 0) into.add(held.subarray(0, sure))
    found = at >= 0
    if (found) return held.subarray(at + wanted.length)
    held = held.subarray(sure)
    return undefined
  }
}

/** How many of the last bytes may be the start of the mark. */
function begunBytes(held: Buffer, mark: Buffer): number {
  for (let bytes = Math.min(held.length, mark.length - 1); bytes > 0; bytes -= 1)
    if (held.subarray(-bytes).equals(mark.subarray(0, bytes))) return bytes
  return 0
}
