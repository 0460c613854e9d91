import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { objectOr } from '../../src/evnode/json.ts'
import { enodeOf, idOfSecret, idsIn, rethFiles } from '../../src/evnode/reth-network.ts'
import type { Pool } from './pool.ts'

export interface NetworkOptions {
  readonly datadir: string
  /** Peers must have the same. */
  readonly genesis: string
  /** Enodes, separated by commas. */
  readonly trusted: string
  readonly isTrustedOnly: boolean
  readonly gossips: boolean
}

/** As ev-reth after a lost connection or a failed dial. */
const backoffMs = 30_000
const roundMs = 1_000

/**
 * A client's peers, with ev-reth's rules (node.md: Transaction pool) on a wire of its own: each side sends a line with
 * its identity, then a line for each transaction.
 */
export class Network {
  /** False from its start until its first block: it neither takes its peers' transactions nor offers its pool. */
  hears = false
  enode = ''
  port = 0
  readonly #id: string
  readonly #pool: Pool
  readonly #options: NetworkOptions
  readonly #known = new Map<string, { host: string; port: number; dialAtMs: number }>()
  readonly #trusted = new Set<string>()
  /** Two clients that dial each other at once keep both connections. */
  readonly #sessions = new Map<Socket, { readonly id: string; readonly enode: string }>()

  constructor(pool: Pool, options: NetworkOptions) {
    this.#pool = pool
    this.#options = options
    const own = (name: string, first: string, mode: number) => {
      const file = join(options.datadir, name)
      if (!existsSync(file)) writeFileSync(file, first, { mode })
      return readFileSync(file, 'utf8')
    }
    const id = idOfSecret(own(rethFiles.identity, randomBytes(32).toString('hex'), 0o600))
    if (id === undefined) throw new Error(`malformed or out-of-range secret key in ${rethFiles.identity}`)
    this.#id = id
    const settings = own(
      rethFiles.settings,
      '[peers]\ntrusted_nodes = []\ntrusted_nodes_only = false\n',
      0o644,
    )
    for (const [enode] of `${options.trusted},${settings.replace(/#.*/g, '')}`.matchAll(/enode:[^\s,"']+/g))
      this.trust(enode)
    pool.onAdded = (transaction) => {
      if (options.gossips) for (const socket of this.#sessions.keys()) socket.write(`${transaction}\n`)
    }
  }

  async listen(address: string, port: number): Promise<void> {
    const server = createServer((socket) => this.#meet(socket))
    await once(server.listen(port, address), 'listening')
    this.port = (server.address() as AddressInfo).port
    this.enode = enodeOf(this.#id, address, this.port)
    this.#dial()
    setInterval(() => this.#dial(), roundMs)
  }

  peers(): unknown[] {
    return [...new Map([...this.#sessions.values()].map(({ id, enode }) => [id, enode]))].map(
      ([id, enode]) => ({
        enode,
        network: { trusted: this.#trusted.has(id) },
      }),
    )
  }

  trust(enode: string): true {
    const id = idOf(enode)
    const { hostname, port } = new URL(enode)
    const dialAtMs = this.#known.get(id)?.dialAtMs ?? 0
    this.#known.set(id, { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port), dialAtMs })
    this.#trusted.add(id)
    return true
  }

  distrust(enode: string): true {
    this.#trusted.delete(idOf(enode))
    return true
  }

  remove(enode: string): true {
    const id = idOf(enode)
    if (this.#trusted.has(id)) return true
    this.#known.delete(id)
    for (const [socket, peer] of this.#sessions) if (peer.id === id) socket.destroy()
    return true
  }

  #dial(): void {
    const connected = new Set([...this.#sessions.values()].map(({ id }) => id))
    for (const [id, peer] of this.#known) {
      const isDue = !connected.has(id) && Date.now() >= peer.dialAtMs
      if (isDue) this.#meet(connect(peer.port, peer.host), id)
      if (isDue || connected.has(id)) peer.dialAtMs = Date.now() + backoffMs
    }
  }

  /** `dialled`: the identity that the other side must have. The side that dials speaks first. */
  #meet(socket: Socket, dialled?: string): void {
    const { genesis, isTrustedOnly, gossips } = this.#options
    const hello = `${JSON.stringify({ id: this.#id, port: this.port, genesis, to: dialled })}\n`
    socket
      .setNoDelay()
      .on('error', () => socket.destroy())
      .on('close', () => this.#sessions.delete(socket))
    if (dialled !== undefined) socket.write(hello)
    const lines = createInterface({ input: socket }).on('error', () => socket.destroy())
    lines.on('line', (line) => {
      if (socket.destroyed) return
      if (this.#sessions.has(socket)) return this.#take(line)
      const said = objectOr(line) ?? {}
      const id = String(said['id'])
      const isMeant = dialled === undefined ? said['to'] === this.#id : id === dialled
      if (!isMeant || said['genesis'] !== genesis || (isTrustedOnly && !this.#trusted.has(id)))
        return void socket.destroy()
      if (dialled === undefined) socket.write(hello)
      this.#sessions.set(socket, { id, enode: enodeOf(id, socket.remoteAddress ?? '', Number(said['port'])) })
      if (gossips && this.hears) for (const transaction of this.#pool.all()) socket.write(`${transaction}\n`)
    })
  }

  #take(transaction: string): void {
    if (!this.hears || !this.#options.gossips) return
    try {
      this.#pool.add(transaction)
    } catch {
      // Known or spent: every peer passes it on.
    }
  }
}

function idOf(enode: string): string {
  const [id] = idsIn(enode)
  if (id === undefined) throw new Error(`invalid enode: ${enode}`)
  return id
}
