import type { Secret } from '../../base/secret.ts'
import { isObject } from '../json.ts'
import { engineToken } from './engine-token.ts'
import type { Open } from './exchange.ts'
import { type JsonRpcOptions, jsonRpc, type UrlTarget } from './json-rpc.ts'
import type { Answer, Missing } from './rpc.ts'

/** The parts of an execution client's block that evha compares. Hashes are hex with 0x, in lower case. */
export interface ExecutionBlock {
  readonly number: number
  readonly hash: string
  /** The state after this block; the node's next header has it as appHash. */
  readonly stateRoot: string
  /** The receiver of its fees, in lower case; '' when the client does not report it. */
  readonly feeRecipient: string
  /** When it was made, to the second; absent when the client does not report it. */
  readonly timeMs?: number
}

/** Questions to one execution client. */
export interface ExecutionRpc {
  /** In decimal. */
  chainId(): Promise<Answer<string>>
  version(): Promise<Answer<string>>
  /** Number of its newest block. */
  head(): Promise<Answer<number>>
  block(number: number): Promise<Answer<ExecutionBlock> | Missing>
  /** Its newest block. */
  latest(): Promise<Answer<ExecutionBlock>>
  /** How many transactions a block has. */
  transactionsIn(number: number): Promise<Answer<number>>
  /** Begins to note the transactions that become pending, for `cameToPool`. The client ends that after five idle minutes. */
  watchPool(): Promise<Answer<string>>
  /** Their hashes since the last question. */
  cameToPool(filter: string): Promise<Answer<readonly string[]>>
  /** Any method; the only one here that may change something. */
  call(method: string, params: readonly unknown[]): Promise<Answer<unknown>>
}

/** Enough for a block without its transactions. */
const bytesMax = 1024 * 1024

/** The JSON-RPC of an execution client. `open` opens a stream to host and port of its URL. */
export function executionRpc(open: Open, target: UrlTarget, limits: JsonRpcOptions): ExecutionRpc {
  const call = async <T>(
    method: string,
    params: readonly unknown[],
    read: (result: unknown) => T | undefined,
  ) => readAs(await jsonRpc(open, target, { bytesMax, ...limits }, method, params), method, read)
  return {
    chainId: () => call('eth_chainId', [], (result) => quantity(result)?.toString()),
    version: () =>
      call('web3_clientVersion', [], (result) =>
        typeof result === 'string' ? result.slice(0, 200) : undefined,
      ),
    head: () => call('eth_blockNumber', [], quantity),
    block: async (number) => {
      const answer = await call('eth_getBlockByNumber', [`0x${number.toString(16)}`, false], (result) =>
        result === null ? null : blockIn(result),
      )
      if (answer.kind !== 'ok') return answer
      return answer.value === null ? { kind: 'missing' } : { kind: 'ok', value: answer.value }
    },
    latest: () => call('eth_getBlockByNumber', ['latest', false], blockIn),
    transactionsIn: (number) =>
      call('eth_getBlockTransactionCountByNumber', [`0x${number.toString(16)}`], quantity),
    watchPool: () =>
      call('eth_newPendingTransactionFilter', [], (result) =>
        typeof result === 'string' ? result : undefined,
      ),
    cameToPool: (filter) =>
      call('eth_getFilterChanges', [filter], (result) =>
        Array.isArray(result) ? result.flatMap((one) => hashIn(one) ?? []) : undefined,
      ),
    call: (method, params) => call(method, params, (result) => result),
  }
}

/**
 * Checks whether the Engine API accepts a token made from this secret, by asking for its methods, which changes
 * nothing. `nowMs` is the clock of its host. `refused` with status 401 or 403 means another secret.
 */
export async function askEngine(
  open: Open,
  target: UrlTarget,
  secret: Secret,
  nowMs: number,
  limits: JsonRpcOptions,
): Promise<Answer<readonly string[]>> {
  const method = 'engine_exchangeCapabilities'
  const options = { bytesMax, ...limits, bearer: engineToken(secret, nowMs) }
  const answer = await jsonRpc(open, target, options, method, [['engine_forkchoiceUpdatedV3']])
  return readAs(answer, method, (result) =>
    Array.isArray(result) ? result.filter((name) => typeof name === 'string') : undefined,
  )
}

function readAs<T>(
  answer: Answer<unknown>,
  method: string,
  read: (result: unknown) => T | undefined,
): Answer<T> {
  if (answer.kind !== 'ok') return answer
  const value = read(answer.value)
  return value === undefined
    ? { kind: 'garbled', why: `${method} was answered with something else` }
    : { kind: 'ok', value }
}

function blockIn(result: unknown): ExecutionBlock | undefined {
  if (!isObject(result)) return undefined
  const number = quantity(result['number'])
  const hash = hashIn(result['hash'])
  const stateRoot = stateIn(result['stateRoot'])
  const seconds = quantity(result['timestamp'])
  const time = seconds === undefined ? {} : { timeMs: seconds * 1_000 }
  return number === undefined || hash === undefined || stateRoot === undefined
    ? undefined
    : { number, hash, stateRoot, feeRecipient: addressIn(result['miner']), ...time }
}

const addressIn = (value: unknown) =>
  typeof value === 'string' && /^0x[0-9a-f]{40}$/i.test(value) ? value.toLowerCase() : ''

/** A number in Ethereum's JSON-RPC: hex with 0x. */
function quantity(value: unknown): number | undefined {
  const number = typeof value === 'string' && /^0x[0-9a-f]{1,16}$/i.test(value) ? Number(value) : Number.NaN
  return Number.isSafeInteger(number) ? number : undefined
}

const hashIn = (value: unknown) =>
  typeof value === 'string' && /^0x[0-9a-f]{64}$/i.test(value) ? value.toLowerCase() : undefined

/** A real client has 32 bytes; an application in place of one may have any length. */
const stateIn = (value: unknown) =>
  typeof value === 'string' && /^0x(?:[0-9a-f]{2})*$/i.test(value) ? value.toLowerCase() : undefined
