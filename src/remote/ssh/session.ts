import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { limits } from '../../base/limits.ts'
import { Secret } from '../../base/secret.ts'
import { type Captured, capture, drain } from '../capture.ts'
import { type GroupFinder, groupFinder, launchArgv, loginText } from '../process-group.ts'
import { type Link, LinkGone, type Session } from './link.ts'

/** Whether commands go through sudo; a secret is the password that it wants. */
export type AsRoot = boolean | Secret

/** What the end or the killer of a command needs to know of it. */
export interface KillableSession extends Pick<Session, 'exit' | 'closed'> {
  readonly finder: GroupFinder
  /** Stops reading the command's output. */
  drop(): void
}

/** A session that watches for the process group from its first byte. */
export interface WatchedSession extends Session, KillableSession {
  /** Resolves with true once the group is known, with false when the host did not run the launcher. */
  readonly launched: Promise<boolean>
  /** Sends stderr there from now on, with everything that came before. */
  captureStderr(into: Pick<Captured, 'add'>): void
}

/** Opens a session that runs `argv` in its own process group. Throws ChannelRefused, LinkGone. */
export async function launch(link: Link, argv: readonly string[], asRoot: AsRoot): Promise<WatchedSession> {
  const nonce = newNonce()
  return prepare(await execAs(link, launchArgv(argv, nonce), asRoot), nonce)
}

/**
 * Opens a session for `argv`. A password is sent only in answer to sudo's prompt, and the session is handed over only
 * after sudo, so neither can take the other's input. Throws ChannelRefused, LinkGone.
 */
export async function execAs(link: Link, argv: readonly string[], asRoot: AsRoot): Promise<Session> {
  if (!(asRoot instanceof Secret)) return link.exec(loginText(argv, asRoot ? '-n' : undefined))
  const [prompt, passed] = [`evha${newNonce()}`, newNonce()]
  const announcing = ['sh', '-c', 'echo "$0" >&2; exec "$@"', passed, ...argv]
  const session = await link.exec(loginText(announcing, `-S -k -p ${prompt}`))
  const { channel } = session
  await new Promise<void>((resolve, reject) => {
    let [said, prompts] = ['', 0]
    const handOver = (rest: string) => {
      clearTimeout(timer)
      channel.stderr.off('readable', read)
      if (rest !== '') channel.stderr.unshift(Buffer.from(rest, 'latin1'))
      resolve()
    }
    const read = () => {
      said += (channel.stderr.read() as Buffer | null)?.toString('latin1') ?? ''
      const [, rest] = said.split(`${passed}\n`)
      if (rest !== undefined) return handOver(rest)
      if (said.split(prompt).length - 1 === prompts) return
      prompts += 1
      if (prompts === 1) channel.write(Buffer.concat([asRoot.reveal(), Buffer.from('\n')]))
      else {
        // The password was wrong. sudo-rs before 0.2.11 takes the end of its input for two more wrong ones, which locks the account.
        channel.signal('KILL')
        channel.end()
      }
    }
    const timer = setTimeout(() => {
      channel.destroy().resume()
      reject(new LinkGone('sudo does not answer', true))
    }, limits.commandTimeoutMs)
    channel.stderr.on('readable', read).once('end', () => handOver(''))
  })
  return session
}

/** A random word that no output contains. */
export function newNonce(): string {
  return randomBytes(8).toString('hex')
}

function prepare(session: Session, nonce: string): WatchedSession {
  const finder = groupFinder(nonce)
  const early: Buffer[] = []
  let captured: Pick<Captured, 'add'> | undefined
  let tell: (launched: boolean) => void = () => {}
  const launched = new Promise<boolean>((resolve) => {
    tell = resolve
  })
  const keep = (bytes: Buffer): void => {
    if (captured === undefined) early.push(bytes)
    else captured.add(bytes)
  }
  const { stderr } = session.channel
  stderr.on('data', (bytes: Buffer) => {
    keep(finder.feed(bytes))
    if (finder.group !== undefined) tell(true)
  })
  // Waits for the end of stderr, not for the close: a channel with unread stdout does not close.
  const ended = () => {
    keep(finder.rest())
    tell(finder.group !== undefined)
  }
  if (stderr.readableEnded) ended()
  else stderr.once('end', ended)
  return {
    ...session,
    finder,
    launched,
    drop() {
      session.channel.destroy()
      // Reads on, because an unread stream would keep the channel open.
      session.channel.resume()
    },
    captureStderr(into) {
      captured = into
      for (const bytes of early.splice(0)) into.add(bytes)
    },
  }
}

/** The exit code and the first output of a short internal command; undefined when it has not ended in time. */
export async function outputOf({ channel, exit, closed }: Session, timeoutMs: number) {
  const [out, err] = [capture(64 * 1024), capture(64 * 1024)]
  drain(channel, out)
  drain(channel.stderr, err)
  channel.end()
  const ended = closed.then(() => ({ code: exit()?.code, stdout: out.text(), stderr: err.text() }))
  return Promise.race([ended, sleep(timeoutMs, undefined, { ref: false })])
}
