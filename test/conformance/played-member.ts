import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { Connection } from '../../lab/standin/raft/connection.ts'
import type { Entry } from '../../lab/standin/raft/entry.ts'
import { pack } from '../../lab/standin/raft/format/msgpack.ts'
import { encodeReply, readRequest } from '../../lab/standin/raft/format/wire.ts'
import type { AppendRequest, RaftRequest } from '../../lab/standin/raft/messages.ts'
import type { Place } from '../lab/standin/place.ts'
import { until } from '../lab/standin/until.ts'

export interface Heard {
  readonly request: RaftRequest
  readonly bytes: Buffer
}

export const isHeartbeat = (request: RaftRequest) =>
  request.type === 'append' && request.prevIndex === 0 && request.entries.length === 0 && request.commit === 0

/** A member that the test plays at its Raft port: it grants every vote, and confirms every entry that it does not hold back. */
export class PlayedMember {
  readonly heard: Heard[] = []
  /** The answer waits while this is true of a request, as if a filter dropped it. Heartbeats are always answered. */
  holds: (request: AppendRequest) => boolean = () => false
  /** How far its term is ahead of a leader's, in its answers to entries. */
  termsAhead = 0
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((socket) => {
    this.#sockets.add(socket)
    this.#serve(socket).catch(() => socket.destroy())
  })
  readonly #place: Place

  constructor(place: Place) {
    this.#place = place
  }

  /** The entries that it was sent, each once, in order. */
  get entries(): Entry[] {
    const all = this.heard.flatMap(({ request }) => (request.type === 'append' ? request.entries : []))
    return [...new Map(all.map((entry) => [entry.index, entry])).values()]
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(this.#place.raftPort, this.#place.address), 'listening')
  }

  close(): void {
    this.holds = () => false
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #serve(socket: Socket): Promise<never> {
    let unread = Buffer.alloc(0)
    socket.on('data', (data: Buffer) => {
      unread = Buffer.concat([unread, data])
    })
    const connection = new Connection(socket)
    const { name, address, raftPort } = this.#place
    for (;;) {
      const { request, length } = await connection.next((bytes) => ({
        request: readRequest(bytes),
        length: bytes.at,
      }))
      this.heard.push({ request, bytes: unread.subarray(0, length) })
      unread = unread.subarray(length)
      let term = request.type === 'timeoutNow' ? 0 : request.term
      if (request.type === 'vote' && request.pre) term -= 1
      if (request.type === 'append' && !isHeartbeat(request)) {
        await until('the end of a hold', () => (connection.isOpen && this.holds(request) ? undefined : true))
        term += this.termsAhead
      }
      const self = { id: name, address: `${address}:${raftPort}` }
      connection.send(encodeReply(self, request, { term, ok: true, lastIndex: 0 }))
    }
  }
}

/** Speaks to a member's Raft port as the guard does; undefined while the port is closed. */
export async function tellCommit({ address, raftPort }: Place, term: number, commit: number) {
  const connection = new Connection(connect(raftPort, address))
  const name = 'evha-guard'
  const fields = {
    Addr: name,
    ID: name,
    Leader: name,
    LeaderCommitIndex: commit,
    ProtocolVersion: 3,
    Term: term,
  }
  connection.send(Buffer.concat([Buffer.of(0), pack(fields)]))
  return connection
    .next((bytes) => ({ error: String(bytes.value()), answer: bytes.fields() }))
    .catch(() => undefined)
    .finally(() => connection.close())
}
