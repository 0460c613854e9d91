// A member, its two peers and DA. They answer on loopback what a scenario has set, and change nothing by themselves.
import { once } from 'node:events'
import { createServer as createHttpServer, type IncomingMessage } from 'node:http'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { Connection } from '../../../../lab/standin/raft/connection.ts'
import { BoltFile } from '../../../../lab/standin/raft/disk/bolt-file.ts'
import { Packed, pack } from '../../../../lab/standin/raft/format/msgpack.ts'
import { encodeReply, encodeRequest, readRequest } from '../../../../lab/standin/raft/format/wire.ts'
import type { RaftRequest } from '../../../../lab/standin/raft/messages.ts'
import { varintField } from '../../../../src/evnode/wire.ts'
import { type Blob, headers, recorded, refusal } from '../fake-da.ts'
import type { Packet } from './filter.ts'

const types = { block: 0, noop: 1, barrier: 4 } as const
type Kind = keyof typeof types

interface Entry {
  readonly index: number
  readonly term: number
  readonly kind: Kind
  readonly height?: number
  readonly seconds?: number
}

/** The block's hash, and its time in nanoseconds. */
const timeFields = (seconds?: number) =>
  seconds === undefined
    ? Buffer.alloc(0)
    : Buffer.concat([
        Buffer.of(34, 32),
        Buffer.alloc(32, 0xff),
        varintField(5, BigInt(seconds) * 1_000_000_000n),
      ])

const encoded = ({ index, term, kind, height = 1, seconds }: Entry) =>
  pack({
    AppendedAt: Buffer.alloc(15, 1),
    Data:
      kind === 'block'
        ? Buffer.concat([varintField(1, height), timeFields(seconds), Buffer.alloc(200, 0x20)])
        : null,
    Extensions: null,
    Index: index,
    Term: term,
    Type: types[kind],
  })

/** The Raft port of one member. Terms and indexes begin where msgpack needs more than one byte. */
class RaftPort {
  readonly host: string
  port = 0
  term = 200
  entries: Entry[] = []
  answers = true
  /** Its host's filter. */
  admits: (request: RaftRequest) => boolean = () => true
  onRequest: (request: RaftRequest) => void = () => {}
  readonly requests: RaftRequest[] = []
  readonly server = createServer((socket) => void this.#serve(socket))

  constructor(host: string) {
    this.host = host
  }

  get voter() {
    return { id: this.host, address: `${this.host}:${this.port}` }
  }

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? 300
  }

  async #serve(socket: Socket): Promise<void> {
    const connection = new Connection(socket)
    // The guard also connects only to see whether the port is open.
    const request = await connection.next(readRequest).catch(() => undefined)
    if (request === undefined || !this.answers || !this.admits(request)) return connection.close()
    this.requests.push(request)
    this.onRequest(request)
    const ok =
      request.type === 'append' &&
      request.term >= this.term &&
      (request.prevIndex === 0 ||
        this.entries.some(({ index, term }) => index === request.prevIndex && term === request.prevTerm))
    socket.end(encodeReply(this.voter, request, { term: this.term, ok, lastIndex: this.lastIndex }))
  }
}

async function listen(server: Server, host: string): Promise<number> {
  await once(server.listen(0, host), 'listening')
  return (server.address() as AddressInfo).port
}

export class ScriptedNode {
  readonly raft = new RaftPort('127.0.0.1')
  readonly peers = [new RaftPort('127.0.0.2'), new RaftPort('127.0.0.3')] as const
  /** `closed` ends each connection to its RPC, and `garbled` answers without a role. */
  role: 'leader' | 'follower' | 'closed' | 'garbled' = 'closed'
  stored = 0
  storeAnswers = true
  /** The last block that is submitted to DA, and included; null before the first one. */
  submitted: number | null = null
  /** Its last block was made after the guard's start. */
  hasNewBlock = false
  /** The time of its next blocks, in seconds since the epoch. */
  blockSeconds = 1
  namespace = `0x${Buffer.from(headers[0]?.namespace ?? '', 'base64').toString('hex')}`
  /** Null while DA does not answer. */
  onDa: readonly Blob[] | null = []
  daHead = 1
  moreFlags: readonly string[] = []
  /** Runs before each answer of its RPC, and for `/log-is-read`. */
  onAsked: (path: string) => void | Promise<void> = () => {}
  rpcPort = 0
  #log: BoltFile | undefined
  readonly #http = createHttpServer(async (request, response) => {
    const answer = await this.#answer(request)
    if (answer === null) request.socket.destroy()
    else response.writeHead(answer[0]).end(answer[1])
  })

  async listen(): Promise<void> {
    this.rpcPort = await listen(this.#http, '127.0.0.1')
    for (const one of [this.raft, ...this.peers]) one.port = await listen(one.server, one.host)
  }

  close(): void {
    this.#log?.close()
    for (const server of [this.#http, this.raft.server, ...this.peers.map((peer) => peer.server)])
      server.close()
  }

  /** The guard gets every address from here, so it falls back on no default. */
  get flags(): string[] {
    const members = [this.raft, ...this.peers].map(({ voter }) => `${voter.id}@${voter.address}`)
    const own = `http://127.0.0.1:${this.rpcPort}`
    return [
      `--evnode.raft.peers=${members.join(',')}`,
      `--evnode.da.address=${own}/da`,
      `--evm.eth-url=${own}/client`,
      `--evm.engine-url=${own}/client`,
      ...this.moreFlags,
    ]
  }

  openLog(path: string): void {
    this.#log = new BoltFile(path, this.raft.lastIndex + 1, [], false)
  }

  /** Appends entries of its term to its own log. A number is the block of that height. */
  async append(...contents: readonly (Exclude<Kind, 'block'> | number)[]): Promise<void> {
    for (const content of contents) {
      const place = { index: this.raft.lastIndex + 1, term: this.raft.term }
      const entry: Entry =
        typeof content === 'number'
          ? { ...place, kind: 'block', height: content, seconds: this.blockSeconds }
          : { ...place, kind: content }
      this.raft.entries.push(entry)
      this.#log?.append(entry.index, encoded(entry))
    }
    await this.#log?.synced
  }

  /** The peers get its log. */
  replicate(): void {
    for (const peer of this.peers)
      Object.assign(peer, { entries: [...this.raft.entries], term: this.raft.term })
  }

  /** A block goes through Raft and into the store. */
  async takeBlock(): Promise<void> {
    await this.append('barrier', 'barrier', this.stored + 1)
    this.replicate()
    this.stored += 1
  }

  /** It wins the next term. Its leader's part begins with a barrier. */
  async win({ leads = true } = {}): Promise<void> {
    this.raft.term += 1
    for (const peer of this.peers) peer.term = this.raft.term
    await this.append('noop', ...(leads ? (['barrier'] as const) : []))
    this.role = 'leader'
  }

  /** What it would send to a peer as the leader of its term, or as a candidate, and what a leader would send to it. */
  get packets() {
    const { voter: from, term, host, port, entries } = this.raft
    const [peer] = this.peers
    const first = entries.find((entry) => entry.term === term)?.index ?? 0
    const out = (payload: Buffer, to = peer): Packet => ({
      way: 'out',
      from: host,
      to: to.host,
      port: to.port,
      payload,
    })
    const entry = (kind: Kind, index: number, itsTerm = term) => encoded({ kind, index, term: itsTerm })
    // The keys come in the order of the alphabet (node.md: Raft wire).
    const append = (bytes: Buffer) =>
      Buffer.concat([
        Buffer.of(0),
        pack({ Addr: from.address, Entries: [new Packed(bytes)], ID: from.id, Term: term }),
      ])
    const vote = (pre: boolean) =>
      encodeRequest({ type: 'vote', from, pre, term, lastIndex: 1, lastTerm: 1, transfer: false })
    const heartbeat = (sender: typeof from) =>
      encodeRequest({ type: 'append', from: sender, term, prevIndex: 0, prevTerm: 0, entries: [], commit: 0 })
    return {
      heartbeat: out(heartbeat(from)),
      noop: out(append(entry('noop', first))),
      olderBlock: out(append(entry('block', first - 1, term - 1))),
      firstBarrier: out(append(entry('barrier', first + 1))),
      secondBarrier: out(append(entry('barrier', first + 2))),
      block: out(append(entry('block', first + 3))),
      /** The last packet of a long request does not name its sender. */
      endOfBlock: out(entry('block', first + 3).subarray(-100)),
      vote: out(vote(false)),
      preVote: out(vote(true)),
      fromLeader: {
        way: 'in',
        from: peer.host,
        to: host,
        port,
        payload: heartbeat(peer.voter),
      } satisfies Packet,
    }
  }

  async #answer(request: IncomingMessage): Promise<readonly [number, string] | null> {
    const [path, body] = [request.url ?? '', await text(request).catch(() => '')]
    await this.onAsked(path)
    if (path === '/log-is-read' || path === '/client') return [200, '']
    if (path === '/da') return this.onDa === null ? null : [200, JSON.stringify(this.#daAnswer(body))]
    if (this.role === 'closed') return null
    if (this.role === 'garbled') return [503, 'unavailable']
    if (path === '/raft/node') return [200, `{"is_leader":${this.role === 'leader'},"node_id":"node-1"}\n`]
    if (path === '/health/ready') return [200, 'READY\n']
    if (path.endsWith('/GetBlock')) return [200, recorded('block-2')]
    if (path.endsWith('/GetNamespace'))
      return [200, JSON.stringify({ headerNamespace: this.namespace, dataNamespace: this.namespace })]
    if (this.submitted !== null && /"key":"(d|last-submitted-.*)"/.test(body)) {
      const value = Buffer.alloc(8)
      value.writeBigUInt64LE(BigInt(this.submitted))
      return [200, JSON.stringify({ value: value.toString('base64') })]
    }
    if (!path.endsWith('/GetState')) return [404, '{"code":"not_found","message":"datastore: key not found"}']
    if (!this.storeAnswers) return [500, '{"code":"internal","message":"failed to get state"}']
    const lastBlockTime = `${this.hasNewBlock ? 2999 : 2001}-01-01T00:00:00.5Z`
    return [
      200,
      JSON.stringify({ state: { initialHeight: '1', lastBlockHeight: String(this.stored), lastBlockTime } }),
    ]
  }

  /** DA's head is fresh, and each of its heights has the same blobs. */
  #daAnswer(body: string): object {
    if (!body.includes('"blob.'))
      return { result: { header: { height: `${this.daHead}`, time: new Date() } } }
    if (body.includes('blob.Submit')) return refusal('no blobs provided')
    return body.includes('blob.GetAll') && this.onDa?.length
      ? { result: this.onDa }
      : refusal('blob: not found')
  }
}
