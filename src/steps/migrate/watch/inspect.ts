import { rethrowUnless } from '../../../base/errors.ts'
import { daOf, signedHeaders } from '../../../chain/da/headers.ts'
import { heightOf } from '../../../chain/head.ts'
import { answersInOrder } from '../../../chain/in-order.ts'
import { type Block, verifySignature } from '../../../evnode/block.ts'
import { type DaClient, isPruned } from '../../../evnode/da.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { SignatureWatch } from './signatures.ts'

/**
 * How many of the single sequencer's blocks to read when the watch begins, because a stale store signs some of them
 * again.
 */
const historyBlocks = 64
/** How many blocks of a new member to read below its head or the noted one. */
const overlapBlocks = 4
/** After a pause of the watch: how far back to read at most, and how much from one node in one round. */
const behindMax = 2_000
const blocksARound = 200
const daHeightsARound = 400
/** DA may take a minute to answer; the nodes are read again after this time. */
const daWaitMs = 3_000
/**
 * A silent node is asked again in the third round after, because hosts have other work while the chain is down.
 */
const silentRounds = 3

/**
 * Reads heads and headers of all nodes that answer, and of DA, round after round, and remembers the signed headers.
 * After no answer it asks DA again in the next round, and a node in the third.
 */
export class ChainInspection {
  readonly signatures = new SignatureWatch()
  readonly #next = new Map<string, number>()
  /** How many rounds to leave out a silent node. */
  readonly #skip = new Map<string, number>()
  #daNext: number | null = null
  #da: DaClient | null = null
  /** The index of the node through which DA is asked; without an answer the next node's turn comes. */
  #daThrough = 0
  #daRead = false
  #daReading: Promise<void> | null = null

  /** True when the last reading has read DA up to its head. */
  get daRead(): boolean {
    return this.#daRead
  }

  async round(context: MigrationContext): Promise<void> {
    this.#daReading ??= this.#readDa(context)
      .catch((thrown: unknown) => {
        rethrowUnless(thrown)
        return false
      })
      .then((isRead) => {
        this.#daRead = isRead
      })
      .finally(() => {
        this.#daReading = null
      })
    await Promise.all([
      ...context.nodes.map((host) => orSilent(() => this.#readNode(context, host))),
      Promise.race([this.#daReading, context.sleep(daWaitMs)]),
    ])
  }

  async #readNode(context: MigrationContext, host: Host): Promise<void> {
    const { name } = host.spec
    const skip = this.#skip.get(name) ?? 0
    this.#skip.set(name, skip - 1)
    if (skip > 0) return
    const head = await heightOf(context, host)
    if (head === null) {
      this.#skip.set(name, silentRounds - 1)
      return
    }
    // The head is read again each time: if a store was replaced under a node, its blocks differ from some height on.
    const first = Math.max(1, Math.min(this.#next.get(name) ?? firstOf(context, host, head), head))
    const last = Math.min(head, first + blocksARound - 1)
    for await (const [height, block] of answersInOrder(first, last, (at) => context.rpc(host).block(at))) {
      // The node has pruned that block. A fork also shows in the newest ones.
      if (block.kind === 'missing') this.#next.set(name, Math.max(height + 1, head - overlapBlocks))
      if (block.kind !== 'ok') return
      if (this.#isSigned(context, block.value)) this.#note(block.value, name)
      this.#next.set(name, height + 1)
    }
  }

  /** Any node can serve a block, but only the proposer can have signed it. A known signature is not verified again. */
  #isSigned(context: MigrationContext, { header, hash, signature, signerPubKey }: Block): boolean {
    return (
      this.signatures.has(header.height, hash) ||
      (header.proposerAddress === fact(context, 'check').proposerAddress &&
        verifySignature(header, signature, signerPubKey))
    )
  }

  #note(
    { header, hash, signature, signerPubKey }: Pick<Block, 'header' | 'hash' | 'signature' | 'signerPubKey'>,
    where: string,
  ): void {
    this.signatures.note({ height: header.height, hash, signature, signerPubKey }, where)
  }

  /** True when it got to DA's head. */
  async #readDa(context: MigrationContext): Promise<boolean> {
    const through = context.nodes[this.#daThrough % context.nodes.length]
    if (through === undefined) return false
    const turn = () => {
      this.#da = null
      this.#daThrough += 1
      return false
    }
    this.#da ??= await daOf(context, through).catch((thrown: unknown) => {
      turn()
      throw thrown
    })
    const head = await this.#da.head()
    if (head.kind !== 'ok') return turn()
    const first = this.#daNext ?? context.facts.arm?.daHeight ?? head.value
    const last = Math.min(head.value, first + daHeightsARound - 1)
    for await (const [height, headers] of signedHeaders(context, this.#da, first, last)) {
      if (headers.kind !== 'ok' && !isPruned(headers)) return false
      for (const header of headers.kind === 'ok' ? headers.value : [])
        this.#note(header, `DA at its height ${height}`)
      this.#daNext = height + 1
    }
    return last === head.value
  }
}

/** The next round reads what this one could not; the heartbeat and the steps report a node that stays silent. */
async function orSilent(look: () => Promise<void>): Promise<void> {
  try {
    await look()
  } catch (thrown) {
    rethrowUnless(thrown)
  }
}

/** The first height to read from a new node. */
function firstOf(context: MigrationContext, host: Host, head: number): number {
  const noted = context.facts.fence?.noted.height ?? head
  const wanted = Math.min(head, noted) - (host === context.source ? historyBlocks : overlapBlocks)
  return Math.max(wanted, head - behindMax)
}
