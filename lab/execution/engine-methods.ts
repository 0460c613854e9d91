import { isObject } from '../../src/evnode/json.ts'
import { type Block, blockHash, hexOf, nextBlock, quantity, zeroHash } from './block.ts'
import type { Chain, Forkchoice } from './chain.ts'
import { keccak256 } from './keccak.ts'
import { type Client, type Methods, RpcError } from './methods.ts'

/** How many payloads to keep for the next request; a restart loses them, as in a real client. */
const payloadsMax = 16

const invalidParams = -32602
const unknownPayload = -38001
const invalidForkchoice = -38002
const tooDeepReorg = -38006

/**
 * The parts of the Engine API that the node uses on the Prague fork: forkchoiceUpdatedV3, getPayloadV4, newPayloadV4.
 */
export function engineMethods(client: Client): Methods {
  const payloads = new Map<string, Block>()
  const methods: Methods = {
    engine_exchangeCapabilities: ([asked]) =>
      Array.isArray(asked) ? asked.filter((name) => Object.hasOwn(methods, String(name))) : [],
    engine_forkchoiceUpdatedV3: ([choice, attributes]) =>
      forkchoiceUpdated(client, payloads, choice, attributes),
    engine_getPayloadV4: ([id]) => {
      const block = payloads.get(String(id))
      if (block === undefined) throw new RpcError(unknownPayload, 'Unknown payload')
      return {
        executionPayload: payloadOf(block),
        blockValue: '0x0',
        blobsBundle: { commitments: [], proofs: [], blobs: [] },
        executionRequests: [],
        shouldOverrideBuilder: false,
      }
    },
    engine_newPayloadV4: ([payload]) => newPayload(client, payload),
  }
  return methods
}

function forkchoiceUpdated(
  client: Client,
  payloads: Map<string, Block>,
  given: unknown,
  attributes: unknown,
): unknown {
  const { chain, pool } = client
  const choice = choiceIn(given)
  const head = chain.block(choice.head)
  if (head === undefined || chain.isPruned(head)) return answered('SYNCING', null)
  for (const hash of [choice.safe, choice.finalized])
    if (hash !== zeroHash && chain.block(hash) === undefined)
      throw new RpcError(invalidForkchoice, 'Invalid forkchoice state')
  if (!client.goesBackFar && isBeforeFinal(chain, head)) throw new RpcError(tooDeepReorg, 'Too deep reorg')
  if (!client.buildsBelowHead && isBeforeHead(chain, head)) return answered('VALID', choice.head)
  // For a block below its head, ev-reth answers VALID and keeps its head, on whose state it then builds (node.md: ev-reth).
  const stays = isBeforeHead(chain, head)
  if (!stays && head !== chain.head) client.network.hears = true
  chain.choose(stays ? { ...choice, head: blockHash(chain.head) } : choice)
  pool.dropSpent()
  const payloadId = isObject(attributes) ? build(client, payloads, head, attributes) : null
  return answered('VALID', choice.head, payloadId)
}

const isBeforeHead = (chain: Chain, block: Block) =>
  block !== chain.head && chain.at(Number(block.number)) === block

/**
 * A client does not give up a final block. The node names it with each block, some blocks below the head
 * (node.md: ev-reth).
 */
const isBeforeFinal = (chain: Chain, { number }: Block) =>
  Number(number) < Number(chain.block(chain.choice.finalized)?.number ?? 0)

const answered = (status: string, latestValidHash: string | null, payloadId: string | null = null) => ({
  payloadStatus: { status, latestValidHash, validationError: null },
  payloadId,
})

function build(
  { chain }: Client,
  payloads: Map<string, Block>,
  parent: Block,
  attributes: Record<string, unknown>,
): string {
  const { timestamp, suggestedFeeRecipient, prevRandao, transactions, gasLimit } = attributes
  const seconds = Number(timestamp)
  // ev-reth allows successive blocks with the same second; go-ethereum does not.
  if (!Number.isSafeInteger(seconds) || seconds < Number(parent.timestamp))
    throw new RpcError(-38003, 'Invalid payload attributes')
  const onHead = nextBlock({
    parent: chain.head,
    timestamp: seconds,
    feeRecipient: String(suggestedFeeRecipient),
    prevRandao: String(prevRandao),
    gasLimit: gasLimit === undefined ? chain.genesis.gasLimit : quantity(Number(gasLimit)),
    // ev-reth leaves out what it cannot execute.
    transactions: (Array.isArray(transactions) ? transactions : [])
      .map((one) => String(one).toLowerCase())
      .filter((one) => !chain.hasSpent(one)),
  })
  const block = { ...onHead, parentHash: blockHash(parent), number: quantity(Number(parent.number) + 1) }
  const id = hexOf(keccak256(Buffer.from(JSON.stringify(attributes) + blockHash(parent)))).slice(0, 18)
  payloads.set(id, block)
  for (const [oldest] of payloads) {
    if (payloads.size <= payloadsMax) break
    payloads.delete(oldest)
  }
  return id
}

/** Executes a block on its parent and compares the result with the block's own values. */
function newPayload({ chain, rejects }: Client, payload: unknown): unknown {
  if (!isObject(payload)) throw new RpcError(invalidParams, 'Invalid params')
  const parent = chain.block(String(payload['parentHash']))
  if (parent === undefined) return { status: 'SYNCING', latestValidHash: null, validationError: null }
  const { transactions } = payload
  const block = nextBlock({
    parent,
    timestamp: Number(payload['timestamp']),
    feeRecipient: String(payload['feeRecipient']),
    prevRandao: String(payload['prevRandao']),
    gasLimit: String(payload['gasLimit']),
    transactions: Array.isArray(transactions) ? transactions.map(String) : [],
  })
  if (rejects || blockHash(block) !== payload['blockHash'])
    return {
      status: 'INVALID',
      latestValidHash: blockHash(parent),
      validationError:
        block.stateRoot !== payload['stateRoot']
          ? `mismatched block state root: got ${block.stateRoot}, expected ${String(payload['stateRoot'])}`
          : `block hash mismatch: want ${blockHash(block)}, got ${String(payload['blockHash'])}`,
    }
  chain.add(block)
  return { status: 'VALID', latestValidHash: blockHash(block), validationError: null }
}

function payloadOf(block: Block): unknown {
  const { number, transactions, ...rest } = block
  return {
    ...rest,
    blockNumber: number,
    receiptsRoot: zeroHash,
    logsBloom: `0x${'0'.repeat(512)}`,
    extraData: '0x',
    baseFeePerGas: '0x7',
    blockHash: blockHash(block),
    transactions,
    withdrawals: [],
    blobGasUsed: '0x0',
    excessBlobGas: '0x0',
  }
}

function choiceIn(given: unknown): Forkchoice {
  if (!isObject(given)) throw new RpcError(invalidParams, 'Invalid params')
  const hash = (name: string) => String(given[name]).toLowerCase()
  return { head: hash('headBlockHash'), safe: hash('safeBlockHash'), finalized: hash('finalizedBlockHash') }
}
