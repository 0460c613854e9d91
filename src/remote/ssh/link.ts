import type { Duplex, Readable } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'

/** The streams of a command. It emits `exit` with code and signal, and `close` when its output has been read. */
export type Channel = Duplex & { readonly stderr: Readable; signal(name: 'KILL'): void }

/** An open SSH connection, until `lost`. */
export interface Link {
  readonly alive: boolean
  /** The verified host key as known_hosts writes it; '' when the operator's own ssh has checked it. */
  readonly hostKey: string
  /** Resolves when the connection is gone for any reason. Never rejects. */
  readonly lost: Promise<void>
  /** Runs `text` in the login shell. Throws ChannelRefused, or LinkGone. */
  exec(text: string): Promise<Session>
  /** A byte stream to an address as seen from the host. Throws the same. */
  forward(host: string, port: number): Promise<Duplex>
  end(): void
  destroy(): void
}

/** The end of a command, by the host. */
export interface Exit {
  /** null when a signal ended it. */
  readonly code: number | null
  readonly signal: string | undefined
}

/** A channel to a command. */
export interface Session {
  readonly channel: Channel
  /** undefined until the end was seen; stays so when the link is lost. */
  exit(): Exit | undefined
  /** Resolves when the channel is closed, which needs a reader. Never rejects. */
  readonly closed: Promise<void>
}

/** The host answered but refused one more channel. */
export class ChannelRefused extends Error {
  /** Its configuration forbids this kind of channel. */
  readonly isProhibited: boolean

  /** `reason` is a code of RFC 4254, 5.1. */
  constructor(message: string, reason?: unknown) {
    super(message)
    this.isProhibited = reason === 1
  }
}

/** The connection was lost before the channel was open. */
export class LinkGone extends Error {
  /** False when the connection was gone before the request was sent. */
  readonly sent: boolean

  constructor(message: string, sent: boolean) {
    super(message)
    this.sent = sent
  }
}

/** The link of a client that is connecting. */
export function linkOf(
  client: Client,
  socket: Duplex,
  openTimeoutMs: () => number,
  hostKey: () => string,
): Link {
  let alive = true
  // A callback on `lost` would keep each channel in memory for as long as the link lives.
  const opening = new Set<(error: Error) => void>()
  const lost = new Promise<void>((resolve) => {
    client.on('close', () => {
      alive = false
      resolve()
    })
  })
  void lost.then(() => {
    for (const fail of opening) fail(new Error('the connection was lost'))
  })
  // A link may fail at any time; its channels report that by closing.
  client.on('error', () => {})

  const open = async <T>(
    how: (done: (error: Error | undefined, channel: ClientChannel) => void) => void,
    opened: (channel: ClientChannel) => T,
  ): Promise<T> =>
    new Promise((resolve, reject) => {
      if (!alive) return reject(new LinkGone('the connection is closed', false))
      let late = false
      const timer = setTimeout(() => {
        late = true
        reject(new LinkGone('the host did not open a channel in time', true))
      }, openTimeoutMs())
      const settle = (): void => {
        clearTimeout(timer)
        opening.delete(fail)
      }
      const fail = (error: unknown): void => {
        settle()
        const message = error instanceof Error ? error.message : String(error)
        const reason = error instanceof Error && 'reason' in error ? error.reason : undefined
        const denied = typeof reason === 'number' || (alive && message === 'Unable to exec')
        reject(denied ? new ChannelRefused(message, reason) : new LinkGone(message, true))
      }
      opening.add(fail)
      try {
        // On a closed connection ssh2 throws at once instead of calling back.
        how((error, channel) => {
          if (error !== undefined) return fail(error)
          settle()
          if (late) channel.destroy().resume()
          else resolve(opened(channel))
        })
      } catch (error) {
        settle()
        alive = false
        reject(new LinkGone(error instanceof Error ? error.message : String(error), false))
      }
    })

  return {
    get alive() {
      return alive
    },
    get hostKey() {
      return hostKey()
    },
    lost,
    exec: (text) => open((done) => client.exec(text, done), sessionOf),
    forward: (host, port) =>
      open(
        (done) => client.forwardOut('127.0.0.1', 0, host, port, done),
        (channel) => channel,
      ),
    end: () => void client.end(),
    // After `end` the client's own `destroy` does nothing.
    destroy: () => void socket.destroy(),
  }
}

/** Listens at once, because the end of a short command may be in the same packet that opened its channel. */
export function sessionOf(channel: Channel): Session {
  let exit: Exit | undefined
  channel.on('exit', (code: number | null, signal?: string) => {
    exit = { code, signal }
  })
  // The close of the channel shows its errors.
  channel.on('error', () => {})
  channel.stderr.on('error', () => {})
  const closed = new Promise<void>((resolve) => channel.once('close', () => resolve()))
  return { channel, exit: () => exit, closed }
}
