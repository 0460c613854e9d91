import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { blockOf } from '../../src/evnode/block.ts'
import { isObject, type Json } from '../../src/evnode/json.ts'
import { exchange, type Open } from '../../src/evnode/rpc/exchange.ts'
import { ask, nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { HostPort } from '../../src/runbook/words.ts'

/** What became of the users' transactions, by the blocks. */
export interface UsersCount {
  readonly sent: number
  /** Answered with an error, or not at all. */
  readonly refused: number
  /** Accepted, and in no block. */
  readonly lost: number
  /** In the blocks more than once, also of earlier users of this chain. */
  readonly twice: number
  /** The longest time from a request to the block with its transaction. */
  readonly longestWaitMs: number
}

interface Sent {
  readonly atMs: number
  readonly isAccepted: Promise<boolean>
}

const answerMaxMs = 130_000
const askMs = 10_000
const refusalsMax = 10
/** A transaction that is in no block so long after the last answer counts as lost. */
const sealedMaxMs = 8_000

/** Users of the test application: they send numbered transactions at a steady rate, and do not wait for each other. */
export class Users {
  /** When and how the first requests were refused. */
  readonly refusals: string[] = []
  readonly #sent = new Map<string, Sent>()
  readonly #timer: NodeJS.Timeout
  /** The times of the blocks that have each transaction. */
  readonly #found = new Map<string, number[]>()
  #read = 0

  /** `via` reaches the address from another network. Spaces fill each transaction up to `bytes`; the application keeps none of them. */
  constructor(txUrl: string, perSecond: number, via?: Open, bytes = 0) {
    const { hostname, port, pathname } = new URL(txUrl)
    const [mark, beganMs] = [randomBytes(4).toString('hex'), performance.now()]
    const send = () => {
      // One key for all, because every header of this application holds its whole state.
      const body = `user=${mark}-${this.#sent.size}`
      const open = async () => connect({ host: hostname, port: Number(port) })
      const answer = exchange(via ?? open, {
        method: 'POST',
        path: pathname,
        body: body.padEnd(bytes),
        timeoutMs: answerMaxMs,
      })
      const isAccepted = answer.then((one) => {
        if (one.kind === 'answer' && one.status < 300) return true
        const how = one.kind === 'answer' ? `status ${one.status}` : one.kind
        if (this.refusals.length < refusalsMax) this.refusals.push(`${new Date().toISOString()} ${how}`)
        return false
      })
      this.#sent.set(body, { atMs: Date.now(), isAccepted })
    }
    this.#timer = setInterval(
      () => {
        while (this.#sent.size < ((performance.now() - beganMs) * perSecond) / 1_000) send()
      },
      Math.max(10, 1_000 / perSecond),
    )
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Waits until each request so far has its answer. */
  async answered(): Promise<void> {
    await Promise.all([...this.#sent.values()].map(({ isAccepted }) => isAccepted))
  }

  /** Stops sending and reads the blocks, from whichever of these nodes answers. */
  async count(nodes: readonly HostPort[]): Promise<UsersCount> {
    this.stop()
    const all = await Promise.all(
      [...this.#sent].map(async ([body, { atMs, isAccepted }]) => ({
        body,
        atMs,
        isAccepted: await isAccepted,
      })),
    )
    const lost = () => all.filter(({ body, isAccepted }) => isAccepted && !this.#found.has(body)).length
    const read = async () => {
      for (const node of nodes) await this.readFrom(async () => connect(node))
    }
    // The first reading of a long chain may take longer than the wait, and ends at the head of its beginning.
    await read()
    const deadlineMs = Date.now() + sealedMaxMs
    while (lost() > 0 && Date.now() < deadlineMs && (await sleep(200, true))) await read()
    if (this.#read === 0) throw new Error('no node gives its blocks')
    return {
      sent: all.length,
      refused: all.filter(({ isAccepted }) => !isAccepted).length,
      lost: lost(),
      twice: this.twice,
      longestWaitMs: all.reduce(
        (max, { body, atMs }) => Math.max(max, (this.#found.get(body)?.[0] ?? atMs) - atMs),
        0,
      ),
    }
  }

  /** After `count` or `readFrom`: how many transactions are in several blocks. */
  get twice(): number {
    return [...this.#found].filter(([body, times]) => body.startsWith('user=') && times.length > 1).length
  }

  /** After `count` or `readFrom`: when each transaction was sent that was refused, or is in no block. */
  get missingAtMs(): number[] {
    return [...this.#sent].filter(([body]) => !this.#found.has(body)).map(([, { atMs }]) => atMs)
  }

  /** When the newest transaction was sent that is in a block. */
  get newestFoundAtMs(): number {
    return [...this.#sent].findLast(([body]) => this.#found.has(body))?.[1].atMs ?? 0
  }

  /** Reads the new blocks of a node, while the users go on. */
  async readFrom(open: Open): Promise<void> {
    const state = await nodeRpc(open, { timeoutMs: askMs }).state()
    while (state.kind === 'ok' && this.#read < state.value.lastBlockHeight) {
      const height = String(this.#read + 1)
      const block = await ask(open, { timeoutMs: askMs }, 'StoreService/GetBlock', { height }, contentOf)
      if (block.kind !== 'ok') return
      for (const body of block.value.transactions)
        this.#found.set(body, [...(this.#found.get(body) ?? []), block.value.timeMs])
      this.#read += 1
    }
  }
}

export function contentOf(answer: Json): { timeMs: number; transactions: string[] } | undefined {
  const header = blockOf(answer)?.header
  if (header === undefined) return undefined
  const data = isObject(answer['block']) ? answer['block']['data'] : undefined
  const listed: unknown = isObject(data) ? data['txs'] : undefined
  return {
    timeMs: Number(BigInt(header.timeNs) / 1_000_000n),
    transactions: (Array.isArray(listed) ? listed : []).map((one) =>
      Buffer.from(String(one), 'base64').toString().trimEnd(),
    ),
  }
}
