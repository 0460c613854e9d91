// Users of the stack. Each sends one transfer, waits for its receipt, and only then sends the next.

import { setTimeout as sleep } from 'node:timers/promises'
import { keccak256, toBeHex, toQuantity, Wallet } from 'ethers'
import { labGenesis } from '../../../lab/genesis.ts'
import type { Open } from '../../../src/evnode/rpc/exchange.ts'
import { jsonRpc } from '../../../src/evnode/rpc/json-rpc.ts'

/** Their keys are small numbers, and no secret. */
export const accounts = Array.from({ length: 60 }, (_, k) => new Wallet(toBeHex(k + 1, 32)))

const target = { host: 'localhost', port: 8545, tls: false, path: '/' }
/** Longer than the proxy holds a call. */
const callMaxMs = 150_000
/** After the last transfer is sent. */
const receiptsMaxMs = 90_000
/** For the client by which the transfers are judged, to reach the block of the last receipt. */
const catchesUpMaxMs = 90_000

interface Transfer {
  readonly hash: string
  readonly sentMs: number
  receipt?: { readonly blockHash: string; readonly height: number; readonly waitMs: number }
}

interface Block {
  readonly hash: string
  readonly timestamp: string
  readonly transactions: readonly string[]
}

export interface TransferCount {
  readonly accepted: number
  /** Accepted, and in no block. No wallet sends such a transfer again. */
  readonly lost: number
  /** In the chain, but without a receipt, or with the receipt of another block. */
  readonly wrongReceipts: number
  readonly failedCalls: number
  readonly firstFailures: readonly string[]
  readonly longestWaitMs: number
  readonly blocks: number
  readonly emptyBlocks: number
  /** By the times in the blocks, which are whole seconds. */
  readonly longestGapSeconds: number
}

export async function ask<T>(open: Open, method: string, ...params: unknown[]): Promise<T> {
  const answer = await jsonRpc(open, target, { timeoutMs: callMaxMs }, method, params)
  if (answer.kind !== 'ok') throw new Error(`${method}: ${JSON.stringify(answer)}`)
  return answer.value as T
}

export const clientHead = async (open: Open): Promise<number> => Number(await ask(open, 'eth_blockNumber'))

export const finalizedAt = async (open: Open): Promise<number> =>
  Number((await ask<{ number: string }>(open, 'eth_getBlockByNumber', 'finalized', false)).number)

export class Wallets {
  readonly #open: Open
  readonly #idle = accounts.map((wallet) => ({ wallet, nonce: undefined as number | undefined }))
  readonly #atWork = new Set<Promise<void>>()
  readonly #accepted: Transfer[] = []
  readonly #failures: string[] = []
  readonly #timer: NodeJS.Timeout
  #giveUpMs = Number.POSITIVE_INFINITY

  /** One of the idle users begins a transfer every `everyMs`. */
  constructor(open: Open, everyMs: number) {
    this.#open = open
    this.#timer = setInterval(() => {
      const work = this.#transfer().finally(() => this.#atWork.delete(work))
      this.#atWork.add(work)
    }, everyMs)
  }

  /** Sends no more, and waits for the receipts. */
  async stop(): Promise<void> {
    clearInterval(this.#timer)
    this.#giveUpMs = Date.now() + receiptsMaxMs
    await Promise.all(this.#atWork)
  }

  /** Judges by the blocks of a client that is asked directly. Those from `first` to `last` were made under load. */
  async count(client: Open, [first, last]: readonly [number, number]): Promise<TransferCount> {
    const blocks: Block[] = []
    // The receipts come from the leader, and this client may be a follower's.
    const shown = this.#accepted.reduce((max, { receipt }) => Math.max(max, receipt?.height ?? 0), 0)
    const giveUpMs = Date.now() + catchesUpMaxMs
    while ((await clientHead(client)) < shown && Date.now() < giveUpMs) await sleep(500)
    for (let number = first, head = await clientHead(client); number <= head; number++)
      blocks.push(await ask(client, 'eth_getBlockByNumber', toQuantity(number), false))
    const blockOf = new Map(
      blocks.flatMap(({ hash, transactions }) => transactions.map((one) => [one, hash])),
    )
    const found = this.#accepted.filter(({ hash }) => blockOf.has(hash))
    const from = blocks.findIndex(({ transactions }) => transactions.length > 0)
    const loaded = blocks.slice(Math.max(0, from), last - first + 1)
    const seconds = loaded.map(({ timestamp }) => Number(timestamp))
    return {
      accepted: this.#accepted.length,
      lost: this.#accepted.length - found.length,
      wrongReceipts: found.filter(({ hash, receipt }) => receipt?.blockHash !== blockOf.get(hash)).length,
      failedCalls: this.#failures.length,
      firstFailures: this.#failures.slice(0, 3),
      longestWaitMs: found.reduce((max, { receipt }) => Math.max(max, receipt?.waitMs ?? 0), 0),
      blocks: loaded.length,
      emptyBlocks: loaded.filter(({ transactions }) => transactions.length === 0).length,
      longestGapSeconds: seconds.reduce((max, at, k) => Math.max(max, at - (seconds[k - 1] ?? at)), 0),
    }
  }

  /** Undefined when the call has failed. */
  #call<T>(method: string, ...params: unknown[]): Promise<T | undefined> {
    return ask<T>(this.#open, method, ...params).catch((thrown: unknown) => {
      this.#failures.push(`${new Date().toISOString().slice(11, 19)} ${String(thrown).slice(0, 200)}`)
      return undefined
    })
  }

  async #transfer(): Promise<void> {
    const user = this.#idle.shift()
    if (user === undefined) return
    const { wallet } = user
    const nonce = user.nonce ?? Number(await this.#call('eth_getTransactionCount', wallet.address, 'pending'))
    const isDone = !Number.isNaN(nonce) && (await this.#send(wallet, nonce))
    // After a failure the user asks for the nonce again.
    this.#idle.push({ wallet, nonce: isDone ? nonce + 1 : undefined })
  }

  async #send(wallet: Wallet, nonce: number): Promise<boolean> {
    const { chainId } = labGenesis.config
    const fields = { chainId, nonce, to: toBeHex(0x3535, 20), value: 1, gasLimit: 21_000, gasPrice: 2e9 }
    const raw = await wallet.signTransaction(fields)
    const transfer: Transfer = { hash: keccak256(raw), sentMs: Date.now() }
    if ((await this.#call('eth_sendRawTransaction', raw)) === undefined) return false
    this.#accepted.push(transfer)
    while (transfer.receipt === undefined && Date.now() < this.#giveUpMs) {
      await sleep(2_000)
      const receipt = await this.#call<{ blockHash: string; blockNumber: string } | null>(
        'eth_getTransactionReceipt',
        transfer.hash,
      )
      if (receipt)
        transfer.receipt = {
          blockHash: receipt.blockHash,
          height: Number(receipt.blockNumber),
          waitMs: Date.now() - transfer.sentMs,
        }
    }
    return transfer.receipt !== undefined
  }
}
