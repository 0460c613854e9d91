import { connect, createServer, type Server, type Socket } from 'node:net'
import { goErrorText, NodeFailure } from '../failure.ts'
import { hostPortOf, listening } from '../rpc/http.ts'
import { Connection } from './connection.ts'
import { encodeReply, encodeRequest, readReply, readRequest } from './format/wire.ts'
import type { Voter } from './membership.ts'
import type { RaftReply, RaftRequest } from './messages.ts'

/** Answers the requests of other members. */
export type RaftAnswerer = (request: RaftRequest) => Promise<RaftReply> | RaftReply

/** How many unused connections to one member are kept, as in the real node. */
const idleMax = 3

/**
 * A member's network: one listener, and connections that are made when needed. A connection carries one request at a
 * time, so heartbeats pass while entries are stuck.
 */
export class RaftTransport {
  readonly #self: Voter
  readonly #isolated: boolean
  readonly #server: Server
  readonly #idle = new Map<string, Connection[]>()
  readonly #sockets = new Set<Socket>()
  #closed = false

  constructor(self: Voter, isolated: boolean, answerer: RaftAnswerer) {
    this.#self = self
    this.#isolated = isolated
    // A caller that has closed its own half still gets its answers.
    this.#server = createServer({ allowHalfOpen: true }, (socket) => {
      const connection = new Connection(this.#owned(socket))
      this.#serve(connection, answerer).catch(() => socket.destroySoon())
    })
  }

  /** Opens the listener. Throws NodeFailure. */
  async listen(): Promise<void> {
    if (this.#isolated) return
    const { address } = this.#self
    await listening(this.#server, hostPortOf(address) ?? { host: '', port: 0 }).catch((thrown: unknown) => {
      throw new NodeFailure(
        `failed to create node: failed to initialize raft node: create raft node: create transport: listen tcp ${address}: ${goErrorText(thrown)}`,
      )
    })
  }

  /** Sends a request to another member. Rejects with the Raft library's words. */
  async ask(address: string, request: RaftRequest, timeoutMs: number): Promise<RaftReply> {
    const connection = this.#idleTo(address).pop() ?? (await this.#dial(address, timeoutMs))
    const timer = setTimeout(() => connection.close('i/o timeout'), timeoutMs)
    try {
      connection.send(encodeRequest(request))
      const reply = await connection.next(readReply)
      const idle = this.#idleTo(address)
      if (idle.length < idleMax) idle.push(connection)
      else connection.close()
      return reply
    } catch (thrown) {
      // What broke this connection, such as a reboot of the member's host, has broken the others too.
      for (const one of [connection, ...this.#idleTo(address).splice(0)]) one.close()
      throw thrown
    } finally {
      clearTimeout(timer)
    }
  }

  close(): void {
    this.#closed = true
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #serve(connection: Connection, answerer: RaftAnswerer): Promise<never> {
    for (;;) {
      const request = await connection.next(readRequest)
      connection.send(encodeReply(this.#self, request, await answerer(request)))
    }
  }

  #idleTo(address: string): Connection[] {
    const open = this.#idle.get(address)?.filter(({ isOpen }) => isOpen) ?? []
    this.#idle.set(address, open)
    return open
  }

  #owned(socket: Socket): Socket {
    this.#sockets.add(socket)
    return socket.once('close', () => this.#sockets.delete(socket))
  }

  async #dial(address: string, timeoutMs: number): Promise<Connection> {
    const failed = (why: string) => new Error(`dial tcp ${address}: ${why}`)
    const target = hostPortOf(address)
    if (this.#isolated || target === undefined || this.#closed)
      throw failed('connect: network is unreachable')
    const socket = this.#owned(connect({ ...target, timeout: timeoutMs }))
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', () => resolve())
      socket.once('timeout', () => {
        socket.destroy()
        reject(failed('i/o timeout'))
      })
      socket.once('error', (error) => reject(failed(goErrorText(error))))
    })
    socket.setTimeout(0)
    return new Connection(socket)
  }
}
