// A node whose role, clock and blocks the test chooses. Like the real one it scrapes its pool, and puts its whole queue into a block.

import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { single, type Target } from '../../src/traffic/proxy-config.ts'
import { host, served } from './real-proxy.ts'

export const noSingle: Target = { name: single, rpc: { host, port: 1 }, application: { host, port: 1 } }

export class Sequencer {
  readonly name: string
  leads = false
  isReady = true
  answers = true
  aheadMs = 0
  height = 7
  lastBlockMs = Date.now()
  appHash = ''
  /** The proxy's questions for the role, and for the last block. */
  checks = 0
  looks = 0
  /** The size of each transaction that it has accepted, and of each block with one. */
  readonly taken: number[] = []
  readonly blocks: number[] = []
  #pool = 0
  #queue = 0

  constructor(name: string, leads = false) {
    this.name = name
    this.leads = leads
  }

  makeBlock(): void {
    if (this.#queue > 0) this.blocks.push(this.#queue)
    this.#queue = 0
    this.height += 1
    this.lastBlockMs = Date.now() + this.aheadMs
  }

  /** From now on it scrapes and makes a block five times a second; the latter only while `makes` says so. */
  run(makes: (queued: number) => boolean = () => this.leads): this {
    const timer = setInterval(() => {
      if (makes(this.#queue)) this.makeBlock()
      this.#queue += this.#pool
      this.#pool = 0
    }, 200)
    onTestFinished(() => clearInterval(timer))
    return this
  }

  async start(at = host): Promise<Target> {
    const rpc = createServer(({ url = '' }, response) => {
      if (!this.answers) return void response.destroy()
      response.setHeader('date', new Date(Date.now() + this.aheadMs).toUTCString())
      if (url === '/raft/node') this.checks += 1
      if (url.endsWith('/GetState')) this.looks += 1
      if (url === '/health/ready' && !this.isReady) response.statusCode = 503
      response.end(url === '/raft/node' ? `{"is_leader":${this.leads}}` : this.state)
    })
    const application = createServer((request, response) =>
      buffer(request).then(
        ({ length }) => {
          this.#pool += length
          this.taken.push(length)
          response.end(`taken by ${this.name}`)
        },
        () => undefined,
      ),
    )
    return { name: this.name, rpc: await served(rpc, at), application: await served(application, at) }
  }

  get state(): string {
    const time = new Date(this.lastBlockMs).toISOString()
    return `{"state":{"chainId":"c", "lastBlockHeight":"${this.height}", "lastBlockTime":"${time}", "appHash":"${this.appHash}"}}`
  }
}
