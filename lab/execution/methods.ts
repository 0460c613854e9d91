import { type Block, blockHash, headerOf, quantity, transactionHash } from './block.ts'
import type { Chain } from './chain.ts'
import type { Network } from './network.ts'
import type { Pool } from './pool.ts'

/** The data behind a client's answers. */
export interface Client {
  readonly chain: Chain
  readonly pool: Pool
  readonly network: Network
  readonly chainId: number
  readonly config: object
  readonly version: string
  /** SIGUSR2 sets it: the client rejects every block until it is restarted (node.md: ev-reth). */
  rejects?: boolean
  readonly buildsBelowHead: boolean
  /** Started with the flag that lets ev-reth go back below its final block. */
  readonly goesBackFar: boolean
}

/** A JSON-RPC error. */
export class RpcError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export type Methods = Readonly<Record<string, (params: readonly unknown[]) => unknown>>

/** The public methods, and those of ev-reth's own that the node calls (node.md: ev-reth). */
export function ethMethods({ chain, pool, chainId, version }: Client): Methods {
  return {
    eth_chainId: () => quantity(chainId),
    net_version: () => String(chainId),
    web3_clientVersion: () => version,
    eth_syncing: () => false,
    eth_blockNumber: () => chain.head.number,
    eth_getBlockByNumber: ([tag, whole]) => told(named(chain, tag), whole === true),
    eth_getBlockByHash: ([hash, whole]) => {
      const block = chain.block(String(hash))
      return told(block !== undefined && chain.isPruned(block) ? undefined : block, whole === true)
    },
    eth_sendRawTransaction: ([transaction]) => pool.add(String(transaction)),
    eth_getTransactionReceipt: ([hash]) => receiptOf(chain, String(hash)),
    eth_getBlockTransactionCountByNumber: ([tag]) => {
      const block = named(chain, tag)
      return block === undefined ? null : quantity(block.transactions.length)
    },
    eth_newPendingTransactionFilter: () => pool.newFilter(),
    eth_getFilterChanges: ([filter]) => pool.changes(String(filter)),
    debug_setHead: ([number]) => setHead(chain, Number(number)),
    txpool_status: () => ({ pending: quantity(pool.size), queued: '0x0' }),
    txpoolExt_getTxs: () => pool.all(),
  }
}

/** Over HTTP only with `admin` in --http.api. */
export function adminMethods({ network, config }: Client): Methods {
  return {
    debug_chainConfig: () => config,
    admin_nodeInfo: () => ({ enode: network.enode, ports: { listener: network.port } }),
    admin_peers: () => network.peers(),
    admin_addTrustedPeer: ([enode]) => network.trust(String(enode)),
    admin_removeTrustedPeer: ([enode]) => network.distrust(String(enode)),
    admin_removePeer: ([enode]) => network.remove(String(enode)),
  }
}

/** go-ethereum's method: higher blocks are lost, as after a crash before they were written. */
function setHead(chain: Chain, number: number): null {
  const block = chain.at(number)
  if (block === undefined) throw new RpcError(-32000, `no block ${number}`)
  const hash = blockHash(block)
  chain.choose({ head: hash, safe: hash, finalized: hash })
  return null
}

/** The stand-in runs no transaction, so each one in a block has succeeded. */
function receiptOf(chain: Chain, hash: string): unknown {
  for (let number = Number(chain.head.number); number > 0; number--) {
    const block = chain.at(number)
    if (block?.transactions.some((one) => transactionHash(one) === hash))
      return { transactionHash: hash, blockHash: blockHash(block), blockNumber: block.number, status: '0x1' }
  }
  return null
}

function named(chain: Chain, tag: unknown): Block | undefined {
  switch (tag) {
    case 'latest':
    case 'pending':
      return chain.head
    case 'safe':
    case 'finalized':
      return chain.block(chain.choice[tag])
    case 'earliest':
      return chain.genesis
    default:
      return chain.at(Number(tag))
  }
}

function told(block: Block | undefined, whole: boolean): unknown {
  if (block === undefined) return null
  const hash = blockHash(block)
  return {
    hash,
    ...headerOf(block),
    size: '0x400',
    uncles: [],
    withdrawals: [],
    transactions: block.transactions.map((input, index) =>
      whole
        ? {
            hash: transactionHash(input),
            blockHash: hash,
            blockNumber: block.number,
            input,
            transactionIndex: quantity(index),
          }
        : transactionHash(input),
    ),
  }
}
