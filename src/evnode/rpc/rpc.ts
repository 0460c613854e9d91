import { type Block, blockOf, transactionsOf } from '../block.ts'
import { type Json, objectOr } from '../json.ts'
import { type ChainState, counterIn, namespacesIn, netInfoIn, peerAddressesIn, stateIn } from './answers.ts'
import { exchange, type NoAnswer, type Open, opened, withoutEmpty } from './exchange.ts'
import { postAll, type Reply } from './pipelined.ts'

export type { ChainState } from './answers.ts'
export type { Open } from './exchange.ts'

/**
 * The result of a question. `closed`: nothing listens, or the connection broke. `refused`: the node answered with an
 * error of its own. `garbled`: not this protocol.
 */
export type Answer<T> =
  | { readonly kind: 'ok'; readonly value: T }
  | Exclude<NoAnswer, { kind: 'empty' }>
  | { readonly kind: 'refused'; readonly status: number; readonly message: string }

export type Missing = { readonly kind: 'missing' }
/** The reply was empty, as from a node without Raft that is asked for its role (node.md: Health and role). */
export type NoRaft = { readonly kind: 'noRaft' }

/** What a node knows of its blocks on DA (node.md: DA-included height). */
export const counterKeys = {
  /** The last header that a leader has submitted. */
  submitted: 'last-submitted-header-height',
  /** The same for data. It passes a block without transactions by itself. */
  submittedData: 'last-submitted-data-height',
  /** The node has seen a header and data for every height up to this one on DA, of any chain. */
  included: 'd',
  /** The DA height of an included block's header. */
  daHeightOf: (height: number) => `rhb/${height}/h`,
} as const

/** Questions to one node. None changes anything; each opens its own stream. */
export interface NodeRpc {
  state(): Promise<Answer<ChainState>>
  /** The block of a height; `missing` when the node does not have it. Height 0 means the newest. */
  block(height: number): Promise<Answer<Block> | Missing>
  /** The same for many heights over one stream; the time limit holds for each answer. */
  blocks(heights: readonly number[]): Promise<readonly (Answer<Block> | Missing)[]>
  /** The transactions of many blocks, in base64. */
  transactions(heights: readonly number[]): Promise<readonly (Answer<readonly string[]> | Missing)[]>
  /** A number in the store's metadata; see `counterKeys`. `missing` until the node has set it. */
  counter(key: string): Promise<Answer<number> | Missing>
  /** Namespaces of the running process: 29 bytes each, hex without 0x. */
  namespace(): Promise<Answer<{ readonly header: string; readonly data: string }>>
  /** Role in the cluster. `noRaft` proves a single sequencer only if the node answers other questions (node.md: Health and role). */
  raftNode(): Promise<Answer<{ readonly isLeader: boolean; readonly nodeId: string }> | NoRaft>
  netInfo(): Promise<Answer<{ readonly peerId: string; readonly listenAddresses: readonly string[] }>>
  /** Multiaddresses of the P2P peers that it has found. It first searches for them, so this may take a while. */
  peerAddresses(): Promise<Answer<readonly string[]>>
}

export interface RpcOptions {
  /** For one whole question, with the opening of the stream. */
  readonly timeoutMs: number
  readonly signal?: AbortSignal
}

/** The RPC of one node over streams from `open` (node.md: RPC, Health and role). */
export function nodeRpc(open: Open, options: RpcOptions): NodeRpc {
  const call = <T>(path: string, body: Json, read: (answer: Json) => T | undefined) =>
    ask(open, options, path, body, read)
  return {
    state: async () => known(await call('StoreService/GetState', {}, stateIn)),
    block: (height) => call('StoreService/GetBlock', { height: String(height) }, blockOf),
    blocks: (heights) => blocksAt(open, options, heights, blockOf),
    transactions: (heights) => blocksAt(open, options, heights, transactionsOf),
    counter: (key) => call('StoreService/GetMetadata', { key }, counterIn),
    namespace: async () => known(await call('ConfigService/GetNamespace', {}, namespacesIn)),
    netInfo: async () => known(await call('P2PService/GetNetInfo', {}, netInfoIn)),
    peerAddresses: async () => known(await call('P2PService/GetPeerInfo', {}, peerAddressesIn)),
    raftNode: () => raftNode(open, options),
  }
}

export async function ask<T>(
  open: Open,
  { timeoutMs, signal }: RpcOptions,
  path: string,
  body: Json,
  read: (answer: Json) => T | undefined,
): Promise<Answer<T> | Missing> {
  const answer = await exchange(open, {
    method: 'POST',
    path: `/evnode.v1.${path}`,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    timeoutMs,
    signal,
  })
  return answer.kind === 'answer' ? answerIn(answer, path, read) : withoutEmpty(answer)
}

async function blocksAt<T>(
  open: Open,
  options: RpcOptions,
  heights: readonly number[],
  read: (answer: Json) => T | undefined,
): Promise<(Answer<T> | Missing)[]> {
  if (heights.length === 0) return []
  const opening = await opened(open, options)
  if (!('stream' in opening)) return heights.map(() => withoutEmpty(opening))
  const path = 'StoreService/GetBlock'
  const bodies = heights.map((height) => JSON.stringify({ height: String(height) }))
  const asked = { path: `/evnode.v1.${path}`, bodies, timeoutMs: options.timeoutMs }
  const answers = await postAll(opening.stream, asked, (reply) => answerIn(reply, path, read))
  return heights.map(
    (_, k) => answers[k] ?? { kind: 'closed', why: 'the connection ended before its answer' },
  )
}

function answerIn<T>(
  answer: Reply,
  path: string,
  read: (answer: Json) => T | undefined,
): Answer<T> | Missing {
  const parsed = objectOr(answer.body)
  if (answer.status !== 200) return refusal(answer.status, parsed, answer.body)
  const value = parsed === undefined ? undefined : read(parsed)
  if (value === undefined) return { kind: 'garbled', why: `${path} answered with something else` }
  return { kind: 'ok', value }
}

export const missingText = 'datastore: key not found'

/** For a missing block the node answers HTTP 500 `internal` with the store's message (node.md: RPC). */
function refusal(status: number, parsed: Json | undefined, body: string): Answer<never> | Missing {
  const said = typeof parsed?.['message'] === 'string' ? parsed['message'] : body.slice(0, 200)
  if (parsed?.['code'] === 'not_found' || said.includes(missingText)) return { kind: 'missing' }
  return { kind: 'refused', status, message: said }
}

/** For questions about things that always exist. */
export function known<T>(answer: Answer<T> | Missing): Answer<T> {
  return answer.kind === 'missing' ? { kind: 'refused', status: 500, message: 'not found' } : answer
}

async function raftNode(open: Open, { timeoutMs, signal }: RpcOptions): ReturnType<NodeRpc['raftNode']> {
  const answer = await exchange(open, { method: 'GET', path: '/raft/node', timeoutMs, signal })
  if (answer.kind === 'empty') return { kind: 'noRaft' }
  if (answer.kind !== 'answer') return answer
  const parsed = objectOr(answer.body)
  if (answer.status !== 200)
    return { kind: 'refused', status: answer.status, message: answer.body.slice(0, 200) }
  const isLeader = parsed?.['is_leader']
  const nodeId = parsed?.['node_id']
  if (typeof isLeader !== 'boolean' || typeof nodeId !== 'string') {
    return { kind: 'garbled', why: '/raft/node answered with something else' }
  }
  return { kind: 'ok', value: { isLeader, nodeId } }
}
