import type { Block } from '../../evnode/block.ts'
import type { DaClient } from '../../evnode/da.ts'
import { decodeDataBlob, decodeHeaderBlob } from '../../evnode/da-blob.ts'
import { counterKeys, type NodeRpc } from '../../evnode/rpc/rpc.ts'
import { type BlockPart, blockParts, type OnDa, submittedKeyOf } from '../../evnode/store/da-marks.ts'

/** The means of one reading, and its end. */
export interface Effort {
  /** Its time limit holds for each question. */
  readonly da: DaClient
  isOver(): boolean
}

/** What evha has found on DA of the blocks that a node has submitted and not included. */
export interface Found {
  readonly onDa: Readonly<Record<BlockPart, Required<OnDa[BlockPart]>>>
  /** False when DA did not show a submitted block. */
  readonly isComplete: boolean
}

/** A block that DA did not show is submitted again, but each submission has a fee, so not more than these. */
const repeatsMax = 2_000
/** Headers and data are submitted side by side, so a later block's data may lie below the last included header. */
const dataAheadMax = 64
/** The marks of so many blocks are one value of 1.6 MB in the store. */
export const markedBlocksMax = 100_000
const daHeightsAtOnce = 8
const blocksAtOnce = 1_000

const keyOf = (part: BlockPart, height: number, hash: string, signer: string) =>
  `${part} ${height} ${hash} ${signer}`

const between = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, k) => first + k)

/** Finds a running node's submitted blocks on DA. A later reading asks only for what is new. */
export class SubmittedBlocks {
  readonly #node: NodeRpc
  /** How each part of a block is known on DA; an empty block has no data there. */
  readonly #keys = new Map<number, Partial<Record<BlockPart, string>>>()
  readonly #daHeights = new Map<string, number>()
  #chainId = ''
  /** The heights of DA that were read. */
  #read: { low: number; high: number } | null = null

  constructor(node: NodeRpc) {
    this.#node = node
  }

  /** null when the node does not answer. */
  async find(effort: Effort): Promise<Found | null> {
    const [header, data, included] = await Promise.all(
      [...blockParts.map(submittedKeyOf), counterKeys.included].map((key) => this.#counter(key)),
    )
    if (header === undefined || data === undefined || included === undefined) return null
    const submitted = { header, data }
    const last = Math.min(Math.max(header, data), included + markedBlocksMax)
    await this.#readBlocks(included + 1, last, effort)
    const wanted = new Set<string>()
    for (const [height, keys] of this.#keys)
      for (const part of blockParts) {
        const key = height > included && height <= submitted[part] ? keys[part] : undefined
        if (key !== undefined && !this.#daHeights.has(key)) wanted.add(key)
      }
    if (wanted.size > 0) await this.#readDa(included, wanted, effort)
    return this.#judge(included, submitted, last)
  }

  async #counter(key: string): Promise<number | undefined> {
    const answer = await this.#node.counter(key)
    return answer.kind === 'ok' ? answer.value : answer.kind === 'missing' ? 0 : undefined
  }

  #judge(included: number, submitted: Readonly<Record<BlockPart, number>>, last: number): Found {
    let isComplete = true
    const of = (part: BlockPart) => {
      const marks: [number, number][] = []
      for (let height = included + 1; height <= Math.min(last, submitted[part]); height++) {
        const keys = this.#keys.get(height)
        if (keys !== undefined && keys[part] === undefined) continue
        const daHeight = this.#daHeights.get(keys?.[part] ?? '')
        if (daHeight === undefined) {
          isComplete = false
          return { marks, submitted: submitted[part] - height < repeatsMax ? height - 1 : submitted[part] }
        }
        marks.push([height, daHeight])
      }
      return { marks, submitted: submitted[part] }
    }
    return { onDa: { header: of('header'), data: of('data') }, isComplete }
  }

  async #readBlocks(first: number, last: number, effort: Effort): Promise<void> {
    const unread = between(first, last).filter((height) => !this.#keys.has(height))
    while (unread.length > 0 && !effort.isOver())
      for (const block of await this.#node.blocks(unread.splice(0, blocksAtOnce)))
        if (block.kind === 'ok') this.#note(block.value)
  }

  #note({ header, hash, signerPubKey, transactionCount }: Block): void {
    this.#chainId = header.chainId
    this.#keys.set(header.height, {
      header: keyOf('header', header.height, hash, signerPubKey),
      ...(transactionCount === 0
        ? {}
        : { data: keyOf('data', header.height, header.dataHash, signerPubKey) }),
    })
  }

  /** Reads DA from the last included block up to its head, and then further back, until nothing is wanted. */
  async #readDa(included: number, wanted: Set<string>, { da, isOver }: Effort): Promise<void> {
    const [head, includedAt = 0, spaces] = await Promise.all([
      da.head(),
      this.#counter(counterKeys.daHeightOf(included)),
      this.#node.namespace(),
    ])
    if (head.kind !== 'ok' || spaces.kind !== 'ok') return
    const namespaces = [...new Set([spaces.value.header, spaces.value.data])]
    const start = includedAt === 0 ? head.value : Math.min(includedAt, head.value)
    this.#read ??= { low: start, high: start - 1 }
    const read = this.#read
    const floor = Math.max(1, includedAt - dataAheadMax)
    const readHeight = async (daHeight: number) => {
      const blobs = await da.blobs(daHeight, namespaces)
      if (blobs.kind !== 'ok') return false
      for (const key of blobs.value.flatMap((blob) => this.#keyOfBlob(blob) ?? [])) {
        this.#daHeights.set(key, daHeight)
        wanted.delete(key)
      }
      return true
    }
    while (wanted.size > 0 && !isOver()) {
      const isNew = read.high < head.value
      const first = isNew ? read.high + 1 : Math.max(floor, read.low - daHeightsAtOnce)
      const last = isNew ? Math.min(head.value, read.high + daHeightsAtOnce) : read.low - 1
      const answered = await Promise.all(between(first, last).map(readHeight))
      if (answered.length === 0 || answered.includes(false)) return
      read.low = Math.min(read.low, first)
      read.high = Math.max(read.high, last)
    }
  }

  /** Anybody can write to DA, so a blob counts only with the chain's id and a valid signature. Its key has the signer. */
  #keyOfBlob(blob: Buffer): string | undefined {
    const signed = decodeHeaderBlob(blob)
    if (signed?.header.chainId === this.#chainId && signed.validSignature)
      return keyOf('header', signed.header.height, signed.hash, signed.signerPubKey)
    const data = decodeDataBlob(blob)
    if (data?.chainId === this.#chainId && data.validSignature)
      return keyOf('data', data.height, data.dataHash, data.signerPubKey)
    return undefined
  }
}
