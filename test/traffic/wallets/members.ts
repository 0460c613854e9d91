// Three members whose blocks and faults the test chooses, behind the wallets' proxy in the real HAProxy.

import { hash } from 'node:crypto'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished } from 'vitest'
import { type WebSocket, WebSocketServer } from 'ws'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { holdVariable, single } from '../../../src/traffic/proxy-config.ts'
import { host, proxyFor, served } from '../real-proxy.ts'

export interface Call {
  readonly id?: unknown
  readonly method: string
  readonly params?: readonly unknown[]
}
type Outcome = { result: unknown } | { error: { code: number; message: string } }

export const hashOf = (raw: string) => `0x${hash('sha256', raw)}`
const megabyte = Buffer.alloc(2 ** 20, 'x')
const hex = (number: number) => `0x${number.toString(16)}`
const refused = (message: string): Outcome => ({ error: { code: -32_000, message } })
export const call = (method: string, ...params: unknown[]) => ({ jsonrpc: '2.0', id: 1, method, params })
export const send = (raw: string, id: unknown = 1) => ({ ...call('eth_sendRawTransaction', raw), id })
/** Its result is the name of the client and the hash of its head. */
export const who = call('web3_clientVersion')
/** The same as a heavy call, which lasts until `Member.traces` resolves. */
export const trace = call('debug_traceTransaction')

/** An execution client with the habits of reth, and the role of its node. */
export class Member {
  readonly name: string
  blocks = ['0xa0', '0xa1']
  role: 'follower' | 'leader' | 'single' | 'down' = 'follower'
  state: 'up' | 'hangs' | 'dead' = 'up'
  stored = 1
  /** The node's heights on DA; null before the first. */
  counters: Record<'submitted' | 'submittedData' | 'included', number | null> = {
    submitted: null,
    submittedData: null,
    included: null,
  }
  includedAsked = 0
  /** More requests at once get status 429. */
  limit = 500
  socketsMax = 500
  running = 0
  peak = 0
  /** The methods of all calls but the proxy's questions for the head. */
  readonly asked: string[] = []
  /** The bodies of all requests. */
  readonly bodies: string[] = []
  readonly pool = new Set<string>()
  /** The block of each transaction, by hash. */
  readonly mined = new Map<string, number>()
  readonly subscribers = new Set<WebSocket>()
  readonly poor = new Set(['0xdead'])
  answers: Promise<unknown> = Promise.resolve()
  /** Each of the proxy's questions for the head waits for what this returns. */
  heads: () => unknown = () => undefined
  admits: Promise<unknown> = Promise.resolve()
  traces: Promise<unknown> = Promise.resolve()

  constructor(name: string) {
    this.name = name
  }

  /** Every block up to this one is on DA, and the node knows that. */
  set onDa(height: number | null) {
    this.counters = { submitted: height, submittedData: height, included: height }
  }

  count(method: string): number {
    return this.asked.filter((one) => one === method).length
  }

  announce(height: number): void {
    const params = { subscription: this.name, result: { number: hex(height) } }
    for (const socket of this.subscribers) socket.send(JSON.stringify({ method: 'eth_subscription', params }))
  }

  async start() {
    const client = createServer(
      (request, response) => void this.#serve(request, response).catch(() => response.destroy()),
    )
    const sockets: WebSocketServer = new WebSocketServer({
      server: client,
      verifyClient: (_, done) => done(sockets.clients.size < this.socketsMax, 429),
    }).on('connection', (socket) => {
      socket.on('error', () => undefined).on('close', () => this.subscribers.delete(socket))
      socket.on('message', (message) => {
        const { id, method }: Call = JSON.parse(String(message))
        if (method === 'eth_subscribe') this.subscribers.add(socket)
        socket.send(JSON.stringify({ id, result: this.name }))
      })
    })
    client.keepAliveTimeout = 0
    onTestFinished(() => client.closeAllConnections())
    const node = createServer((request, response) => {
      if (this.role === 'down') return void response.destroy()
      if (request.url?.endsWith('/GetMetadata'))
        return void text(request).then(
          (body) => this.#metadata(body, response),
          () => undefined,
        )
      response.end(
        this.role === 'single'
          ? `{"lastBlockHeight":"${this.stored}"}`
          : `{"is_leader":${this.role === 'leader'}}`,
      )
    })
    return { name: this.name, application: await served(client), rpc: await served(node) }
  }

  #metadata(body: string, response: ServerResponse): void {
    const names = ['submitted', 'submittedData', 'included'] as const
    const name = names.find((one) => counterKeys[one] === JSON.parse(body).key)
    if (name === 'included') this.includedAsked++
    const height = name === undefined ? null : this.counters[name]
    if (height === null) return void response.writeHead(404).end('{"code":"not_found"}')
    const value = Buffer.alloc(8)
    value.writeBigUInt64LE(BigInt(height))
    response.end(JSON.stringify({ value: value.toString('base64') }))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request)
    this.bodies.push(body)
    if (body.includes('debug_traceCrash')) this.state = 'dead'
    if (this.state === 'dead') return void response.destroy()
    if (this.state === 'hangs') return
    await this.answers
    if (this.running >= this.limit) return void response.writeHead(429).end()
    if (request.headers.origin !== undefined)
      response.setHeader('access-control-allow-origin', request.headers.origin)
    if (request.method === 'OPTIONS') return void response.end()
    this.peak = Math.max(this.peak, ++this.running)
    response.on('close', () => this.running--)
    // One text of that size would stall all three members.
    if (body.includes('"eth_getLogs","params":[100000000]'))
      return pipeline(
        times(100, () => megabyte),
        response,
      )
    const calls: Call | Call[] = JSON.parse(body)
    const answers = []
    for (const one of [calls].flat())
      if (one.id !== undefined) answers.push({ jsonrpc: '2.0', id: one.id, ...(await this.#outcome(one)) })
    const answer = JSON.stringify(Array.isArray(calls) ? answers : answers[0])
    if (request.headers['accept-encoding'] === 'gzip')
      return void response.setHeader('content-encoding', 'gzip').end(gzipSync(answer))
    // One client answers in chunks.
    if (this.name === 'b') response.write(' ')
    response.end(answer)
  }

  #block(tag: string): Outcome {
    const at = tag === 'latest' ? this.blocks.length - 1 : Number(tag)
    const [own, parentHash = '0x0'] = [this.blocks[at], this.blocks[at - 1]]
    const transactions = [...this.mined].flatMap(([one, height]) => (height === at ? one : []))
    return { result: own === undefined ? null : { number: hex(at), hash: own, parentHash, transactions } }
  }

  async #outcome({ method, params = [] }: Call): Promise<Outcome> {
    const first = String(params[0])
    if (method === 'eth_getHeaderByNumber') await this.heads()
    // One client lacks the method for headers.
    if (method === 'eth_getHeaderByNumber')
      return this.name === 'c' ? refused('Method not found') : this.#block(first)
    if (method === 'eth_getBlockByNumber') return this.#block(first)
    this.asked.push(method)
    const height = this.mined.get(first) ?? Number.POSITIVE_INFINITY
    const inBlock = height < this.blocks.length ? { blockNumber: hex(height), transactionHash: first } : null
    switch (method) {
      case 'eth_sendRawTransaction':
        await this.admits
        return this.#admit(first)
      case 'web3_sha3':
        return { result: hashOf(first) }
      case 'eth_getTransactionReceipt':
      case 'eth_getTransactionByHash':
        return { result: inBlock }
      case 'eth_getTransactionCount':
        return { result: hex(this.pool.size) }
      case 'eth_getBalance':
        return { result: params[1] }
      case 'eth_blockNumber':
        return { result: hex(this.blocks.length - 1) }
      case 'eth_getLogs':
        return { result: 'x'.repeat(Number(first)) }
      default: {
        const result = `${this.name} ${this.blocks.at(-1)}`
        if (method.startsWith('debug_')) await this.traces
        return { result }
      }
    }
  }

  /** 0x02 has the nonce of a mined transaction. */
  #admit(raw: string): Outcome {
    if (this.poor.has(raw)) return refused('no funds')
    if (raw === '0x02' || this.mined.has(hashOf(raw))) return refused('nonce too low')
    if (this.pool.has(raw)) return refused('already known')
    this.pool.add(raw)
    return { result: hashOf(raw) }
  }
}

export interface Answer {
  readonly id: unknown
  readonly result?: unknown
  readonly error?: { readonly code: number; readonly message: string }
}

/** Member `a` leads, and was the single sequencer. */
export async function cluster(kind: Parameters<typeof proxyFor>[1] = {}) {
  const all = [new Member('a'), new Member('b'), new Member('c')] as const
  const [a, b, c] = all
  a.role = 'leader'
  const targets = await Promise.all([a.start(), b.start(), c.start()])
  const proxy = await proxyFor([{ ...targets[0], name: single }, ...targets], { ...kind, forWallets: true })
  const url = `http://${host}:${proxy.port}`
  const post = (body: unknown, init: RequestInit = {}) =>
    fetch(url, { method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body), ...init })
  const ask = async <T = Answer>(body: unknown, init?: RequestInit) =>
    (await (await post(body, init)).json()) as T
  const result = async (body: unknown = who, init?: RequestInit) => (await ask(body, init)).result
  const order = (line: string) => text(connect(proxy.socket).end(`experimental-mode on; ${line}\n`))
  /** Waits until the proxy gives reads to these clients and no other. */
  const readers = (...names: string[]) =>
    expect
      .poll(
        async () =>
          [
            ...(await order('show stat -1 4 -1').catch(() => '')).matchAll(
              /^chain,(\w+),(?:[^,]*,){15}no check,1,/gm,
            ),
          ].map(([, name]) => name),
        { timeout: 20_000, interval: 20 },
      )
      .toEqual(names)
  await readers('b', 'c')
  const hold = ({ name }: Member) => order(`set var ${holdVariable(name)} date(0,ms)`)
  return { all, a, b, c, proxy, url, post, ask, result, order, readers, hold }
}

export const early = <T>(answer: Promise<T>) => Promise.race([answer, sleep(200, 'waits')])

/** A promise that the test resolves. */
export function gate() {
  let open = (): void => undefined
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  return { opened, open }
}

export const times = <T>(length: number, each: (k: number) => T): T[] =>
  Array.from({ length }, (_, k) => each(k))
export const soon = { timeout: 20_000, interval: 20 }
