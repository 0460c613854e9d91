import { randomBytes } from 'node:crypto'
import { type Captured, capture, drain } from '../capture.ts'
import { type GroupFinder, groupFinder, launchText } from '../process-group.ts'
import type { Link, Session } from './link.ts'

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
export async function launch(link: Link, argv: readonly string[], asRoot: boolean): Promise<WatchedSession> {
  const nonce = newNonce()
  return prepare(await link.exec(launchText(argv, nonce, asRoot)), nonce)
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
  stderr.once('end', () => {
    keep(finder.rest())
    tell(finder.group !== undefined)
  })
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

/** A short internal command: its exit code and its first output. */
export async function plainExec(
  link: Link,
  text: string,
): Promise<{ code: number | null | undefined; stdout: string; stderr: string }> {
  const { channel, exit, closed } = await link.exec(text)
  const [out, err] = [capture(64 * 1024), capture(64 * 1024)]
  drain(channel, out)
  drain(channel.stderr, err)
  channel.end()
  await closed
  return { code: exit()?.code, stdout: out.text(), stderr: err.text() }
}
