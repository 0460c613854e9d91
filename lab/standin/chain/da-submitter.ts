import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { encodeHeaderBlob } from '../../../src/evnode/da-blob.ts'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import type { Item } from '../../da/blob-content.ts'
import { textOf } from '../failure.ts'
import { submitRoute } from '../tx-signer.ts'
import { type DaBlob, mustPoll, submitBlobs } from './da-client.ts'
import { type DaInclusion, submittedKeys as keys } from './da-inclusion.ts'
import { subscribe } from './da-subscription.ts'
import type { Node } from './node.ts'
import { encodeDataBlob, type SignedBlock } from './signed-block.ts'

const perSubmission = 200
const pollEveryMs = 250
const firstBackoffMs = 100

/**
 * Writes headers and non-empty data to DA in batches, from the last submission in the store. A node whose store lacks a
 * submission repeats it (node.md: Copying a store, DA).
 */
export class DaSubmitter {
  readonly #node: Node
  readonly #inclusion: DaInclusion
  #waitingSinceMs = performance.now()
  /** Why no submission can leave this process. */
  #unreachable: string | undefined

  constructor(node: Node, inclusion: DaInclusion) {
    this.#node = node
    this.#inclusion = inclusion
  }

  async run(signal: AbortSignal): Promise<void> {
    const { settings, environment, log } = this.#node
    if (environment.privateNetwork) return
    const delayMs = settings.daDelayMs / environment.speed
    // Headers do not wait for data, except in a lenient lab.
    const lanes: Item[][] = environment.lenient ? [['data', 'header']] : [['data'], ['header']]
    const busy = new Map<Item[], Promise<unknown>>()
    while (await sleep(Math.min(pollEveryMs, delayMs), true, { signal }).catch(() => false)) {
      this.#passEmptyData()
      // Marks that came with the store count without a submission.
      this.#inclusion.rise()
      if (performance.now() - this.#waitingSinceMs < delayMs) continue
      this.#waitingSinceMs = performance.now()
      for (const lane of lanes)
        if (!busy.has(lane))
          busy.set(
            lane,
            this.#submit(lane, signal).finally(() => busy.delete(lane)),
          )
    }
    await Promise.all(busy.values())
    log.of('submitter').info('DA submission loop stopped')
  }

  /**
   * Submits all that waits, headers first, and retries (node.md: Stop). It has no time limit of its own, because that
   * of the process always ends first.
   */
  async flush(): Promise<void> {
    const { environment, log } = this.#node
    this.#unreachable = await this.#obstacle()
    for (const item of environment.lenient ? (['data', 'header'] as const) : (['header', 'data'] as const)) {
      if (await this.#drained(item)) continue
      log.of('submitter').warn(`failed to flush pending ${item === 'header' ? 'headers' : 'data'} on stop`)
      // In a lenient lab a header alone would include its block.
      if (environment.lenient) return
    }
  }

  /** The signal closes the real node's WebSocket, so only a node that polls DA can flush (known-problems.md: 18). */
  async #obstacle(): Promise<string | undefined> {
    const { environment, settings } = this.#node
    if (environment.privateNetwork) return 'connect: network is unreachable'
    if (mustPoll(settings.config.daAddress) || settings.config.txSigner !== undefined) return undefined
    const probe = new AbortController()
    const hadWebSocket = await subscribe(settings.config, [], () => {}, probe.signal)
    probe.abort()
    return hadWebSocket ? 'websocket routine exiting' : undefined
  }

  async #drained(item: Item): Promise<boolean> {
    const { store, settings } = this.#node
    const never = new AbortController().signal
    let failures = 0
    while (this.#nextOf(item) <= store.head.height) {
      failures = (await this.#submit([item], never)) ? 0 : failures + 1
      if (failures >= settings.daAttempts) return false
      if (failures > 0)
        await sleep(Math.min(firstBackoffMs * 2 ** (failures - 1), settings.config.daBlockTimeMs))
    }
    return true
  }

  #nextOf(item: Item): number {
    const { store, genesis } = this.#node
    return Math.max(genesis.initialHeight, (store.counter(keys[item]) ?? 0) + 1)
  }

  /** This needs no DA (`block/internal/cache/pending_data.go`). */
  #passEmptyData(): void {
    const { store } = this.#node
    const first = this.#nextOf('data')
    let next = first
    while (next < first + perSubmission && store.block(next)?.transactions.length === 0) next += 1
    if (next > first) store.setCounters([[keys.data, next - 1]])
  }

  /** Returns whether DA took all. */
  async #submit(items: readonly Item[], signal: AbortSignal): Promise<boolean> {
    const { store, log } = this.#node
    const { height } = store.head
    for (const item of items)
      try {
        await this.#send(item, this.#blocks(this.#nextOf(item), height), signal)
      } catch (thrown) {
        if (!signal.aborted)
          log
            .of('da_submitter')
            .error('DA layer submission failed', { error: textOf(thrown), itemType: item })
        return false
      }
    return true
  }

  async #send(item: Item, blocks: readonly SignedBlock[], signal: AbortSignal): Promise<void> {
    const last = blocks.at(-1)
    if (last === undefined) return
    const { log, settings, store } = this.#node
    const blobs: DaBlob[] = []
    for (const block of blocks) {
      if (item === 'header') blobs.push(this.#headerBlob(block))
      else if (block.transactions.length > 0) blobs.push(this.#dataBlob(block))
      // The real node sends Raft's heartbeats while it signs a backlog.
      await nextTurn(undefined, { signal })
    }
    const submitter = log.of('da_submitter')
    if (blobs.length > 0) {
      submitter.info(`submitting ${item === 'header' ? 'headers' : 'data'} to DA`, { count: blobs.length })
      if (this.#unreachable !== undefined) throw new Error(this.#unreachable)
      const daHeight = await submitBlobs(submitRoute(settings), blobs, signal)
      submitter.info('successfully submitted items to DA layer', { itemType: item, count: blobs.length })
      const sent = blocks.filter(({ transactions }) => item === 'header' || transactions.length > 0)
      this.#inclusion.noteSubmitted(
        item,
        sent.map(({ header }) => header.height),
        daHeight,
      )
    }
    // Followers may have learned of more meanwhile, and a counter never goes back.
    const key = keys[item]
    store.setCounters([[key, Math.max(last.header.height, store.counter(key) ?? 0)]])
  }

  #blocks(from: number, to: number): readonly SignedBlock[] {
    const { store } = this.#node
    const blocks: SignedBlock[] = []
    for (let height = from; height <= to && blocks.length < perSubmission; height += 1) {
      const block = store.block(height)
      if (block !== undefined) blocks.push(block)
    }
    return blocks
  }

  #headerBlob(block: SignedBlock): DaBlob {
    const { key, settings } = this.#node
    const data = encodeHeaderBlob(block.header, key.publicKey, (bytes) => key.sign(bytes))
    return { namespace: namespaceOf(settings.config.daNamespace), data: data.toString('base64') }
  }

  #dataBlob(block: SignedBlock): DaBlob {
    const { key, settings } = this.#node
    const { daNamespace, daDataNamespace } = settings.config
    return {
      namespace: namespaceOf(daDataNamespace || daNamespace),
      data: encodeDataBlob(block, key).toString('base64'),
    }
  }
}

function namespaceOf(name: string): string {
  return Buffer.from(namespaceHexOf(name), 'hex').toString('base64')
}
