// Compares each answer for `finalized` with the chain's own blobs, which the bench decodes from DA afterwards.

import { setTimeout as sleep } from 'node:timers/promises'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { namespacesOf } from '../../site/blocks.ts'
import { DaRecord } from '../../site/da-record.ts'
import { witnessToken } from '../../site/witness.ts'
import { proxyHost } from './scene.ts'
import { finalizedAt } from './wallets.ts'

/** Asks the wallets' address each second. */
export class Finality {
  finalized = 0
  /** DA has header and data of every block up to this one. */
  onDa = 0
  answers = 0
  readonly #above: string[] = []
  #isOver = false
  readonly #watching: Promise<void>

  constructor(hosts: Hosts) {
    this.#watching = this.#watch(hosts)
  }

  async #watch(hosts: Hosts): Promise<void> {
    const proxy = connectOn(hosts.dir, proxyHost, addressOf(proxyHost), 8545)
    const [record, { header, data }] = [new DaRecord(hosts.openDa, witnessToken), await namespacesOf(hosts)]
    for (; !this.#isOver; await sleep(1_000)) {
      const finalized = await finalizedAt(proxy).catch(() => undefined)
      await record.read([header, data], hosts.chain)
      while (record.lacks(this.onDa + 1) === undefined) this.onDa += 1
      if (finalized === undefined) continue
      this.finalized = finalized
      this.answers += 1
      if (finalized > this.onDa) this.#above.push(`finalized was ${finalized}, and DA ended at ${this.onDa}`)
    }
  }

  /** The ms until `finalized` has passed this block; null when it has not in that time. */
  async passes(height: number, sinceMs: number, withinMs: number): Promise<number | null> {
    for (; Date.now() < sinceMs + withinMs; await sleep(500))
      if (this.finalized > height) return Date.now() - sinceMs
    return null
  }

  /** Returns the misses. */
  async end(): Promise<string[]> {
    this.#isOver = true
    await this.#watching
    return this.answers === 0 ? ['the proxy never named a finalized block'] : this.#above.slice(0, 3)
  }
}
