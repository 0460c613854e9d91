import { type ChildProcess, spawn } from 'node:child_process'
import { connect, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import ssh2, { type Connection, type ServerChannel, type Session } from 'ssh2'
import { sendOutputs } from './channel-outputs.ts'
import { SlowLink } from './slow-link.ts'

/** One host's SSH server in the lab's process. */
export interface LabSshServer {
  /**
   * Ends every connection at once, which the client notices, unlike a pulled cable. Running commands continue; later
   * ones from these clients do not run.
   */
  dropLinks(): void
  /** Round trip of all new connections to this host, and from it to others. */
  rttMs: number
  close(): Promise<void>
}

interface Options {
  readonly host: string
  readonly port: number
  /** PEM. */
  readonly hostKey: string
  /** The one public key that may log in, in OpenSSH's format. */
  readonly operatorKey: string
  /** The environment of its commands. */
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
  readonly rttMs: number
}

/** Serves a host over real SSH: public key only, and `sh` really runs the commands, each in its own process group. */
export async function startSshServer(options: Options): Promise<LabSshServer> {
  const allowed = ssh2.utils.parseKey(options.operatorKey)
  if (allowed instanceof Error) throw allowed
  const clients = new Set<{ end(): void }>()
  /** For each running command: ends its input. */
  const heard = new Set<() => void>()
  const handle: LabSshServer = {
    rttMs: options.rttMs,
    dropLinks: () => {
      for (const client of clients) client.end()
      clients.clear()
      // The client's direction stays open until the client has seen the end of the other one.
      for (const hangUp of heard) hangUp()
    },
    close: () =>
      new Promise((resolve) => {
        handle.dropLinks()
        listener.close(() => resolve())
      }),
  }
  const server = new ssh2.Server({ hostKeys: [options.hostKey] }, (client) => {
    clients.add(client)
    // As in sshd; otherwise each command waits 40 ms for the client's delayed acknowledgement.
    setNoDelay(client)
    client.on('close', () => clients.delete(client))
    // The lab ignores clients that disappear.
    client.on('error', () => clients.delete(client))
    client.on('authentication', (context) => {
      const known =
        context.method === 'publickey' &&
        context.key.algo === allowed.type &&
        context.key.data.equals(allowed.getPublicSSH())
      if (context.method !== 'publickey' || !known) return context.reject(['publickey'])
      if (context.signature === undefined || context.blob === undefined) return context.accept()
      const valid = allowed.verify(context.blob, context.signature, context.hashAlgo)
      return valid === true ? context.accept() : context.reject(['publickey'])
    })
    client.on('session', (accept) => {
      if (clients.has(client)) serveSession(accept(), options, heard)
    })
    client.on('tcpip', (accept, reject, info) => {
      // Connections from a host to itself have no delay.
      const rttMs = info.destIP === options.host ? 0 : handle.rttMs
      const dial = (host: string) => {
        const socket = connect({ host, port: info.destPort })
        // All hosts share 127.0.0.1, so a stand-in on the wildcard listens at its host's address alone.
        const isShared = host === '127.0.0.1' && host !== options.host
        socket.once('error', () => (isShared ? dial(options.host) : setTimeout(() => reject(), rttMs)))
        socket.once('connect', () => {
          socket.removeAllListeners('error')
          overLine(socket, rttMs, (line) => join(accept(), line))
        })
      }
      dial(info.destIP)
    })
  })
  // Connections arrive at a separate listener, which can delay them.
  const listener = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    overLine(socket, handle.rttMs, (line) => server.injectSocket(line as Socket))
  })
  await new Promise<void>((resolve, reject) => {
    listener.once('error', reject)
    listener.listen(options.port, options.host, () => resolve())
  })
  return handle
}

/** Passes the connection on over a delayed line, after the time that TCP's own handshake would take there. */
function overLine(socket: Socket, rttMs: number, work: (line: Duplex) => void): void {
  if (rttMs === 0) work(socket)
  else setTimeout(() => work(new SlowLink(socket, rttMs)), rttMs)
}

function join(channel: ServerChannel, line: Duplex): void {
  line.on('error', () => channel.destroy())
  channel.on('error', () => line.destroy())
  line.on('close', () => channel.destroy())
  channel.on('close', () => line.destroy())
  line.pipe(channel).pipe(line)
}

function serveSession(session: Session, options: Options, heard: Set<() => void>): void {
  session.on('env', (accept) => accept?.())
  session.on('exec', (accept, _reject, { command }) => {
    runCommand(accept(), command, options, heard)
  })
}

/** Runs one command. As in OpenSSH, the process continues without its stdin when the channel closes. */
function runCommand(
  channel: ServerChannel,
  command: string,
  { env, cwd }: Options,
  heard: Set<() => void>,
): void {
  const child: ChildProcess = spawn('sh', ['-c', command], {
    cwd,
    env,
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  const { stdin, stdout, stderr } = child
  if (stdin === null || stdout === null || stderr === null) throw new Error('the command has no pipes')
  stdin.on('error', () => undefined)
  channel.on('error', () => undefined)
  channel.pipe(stdin)
  const hangUp = () => {
    heard.delete(hangUp)
    channel.unpipe(stdin)
    stdin.end()
  }
  heard.add(hangUp)
  channel.on('close', hangUp)
  const sent = sendOutputs(stdout, stderr, channel)
  child.on('error', () => {
    channel.exit(127)
    channel.end()
  })
  child.on('close', (code, signal) => {
    void sent().then(() => {
      if (signal === null) channel.exit(code ?? 1)
      else channel.exit(signal.replace(/^SIG/, ''))
      channel.end()
    })
  })
}

/** The server's side of a connection has this method too, but the types omit it. */
function setNoDelay(client: Connection): void {
  ;(client as Connection & { setNoDelay(on: boolean): unknown }).setNoDelay(true)
}
