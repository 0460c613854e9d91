import { usage } from '../base/errors.ts'
import type { Secret } from '../base/secret.ts'
import { wholeOf } from './block.ts'
import { decodeHeaderBlob, type HeaderBlob } from './da-blob.ts'
import { isObject } from './json.ts'
import type { Exchanged, Open } from './rpc/exchange.ts'
import {
  type JsonRpcOptions,
  jsonRpc,
  requestText,
  resultIn,
  secured,
  type UrlTarget,
  urlTarget,
  withoutLogin,
} from './rpc/json-rpc.ts'
import type { Answer } from './rpc/rpc.ts'
import { answersOverWebSocket, endsSubscription } from './rpc/web-socket.ts'

/** Questions to a data availability node. None of them publishes anything or costs funds. */
export interface DaClient {
  /** The present DA height. A DA node that still syncs does not know it, and counts as one that refuses. */
  head(): Promise<Answer<number>>
  /** The network and the time of its newest block. */
  tip(): Promise<Answer<DaTip>>
  /** The account that pays when a submission names none. */
  account(): Promise<Answer<string>>
  /** Submits no blobs; `ok` when the DA node accepts a submission with this token. */
  maySubmit(): Promise<Answer<true>>
  /** Reads the head with a POST of that size. */
  padded(bytes: number): Promise<Answer<number>>
  /** Whether the same passes over a WebSocket; null when DA does not say. */
  takesOverWebSocket(bytes: number): Promise<boolean | null>
  /** True for a local DA before v1.0.0, from which a follower reads nothing (node.md: DA-included height). */
  endsSubscriptions(): Promise<boolean | null>
  /** The funds of an account, in its smallest unit; '' is the DA node's own account. */
  balance(account: string): Promise<Answer<number>>
  /**
   * All headers in a namespace (29 bytes, hex) at one DA height, in order; [] when there are none. A header may appear
   * twice, and anybody may have written it: see `validSignature`.
   */
  headerBlobs(daHeight: number, namespaceHex: string): Promise<Answer<readonly HeaderBlob[]>>
  /** The bytes of all blobs in these namespaces at one DA height. */
  blobs(daHeight: number, namespacesHex: readonly string[]): Promise<Answer<readonly Buffer[]>>
}

export interface DaTip {
  /** '' from the local DA. */
  readonly network: string
  /** Epoch ms; null from the local DA. */
  readonly timeMs: number | null
}

export interface DaOptions {
  /** For a host whose link to DA is known to work. */
  readonly connectMs?: number
  /** `da.address` of the node's configuration: a URL, or host:port. */
  readonly address: string
  readonly timeoutMs: number
  readonly authToken?: Secret
  readonly authorities?: JsonRpcOptions['authorities']
  /** Another way to post a request behind so many spaces; null where it cannot. */
  readonly postPadded?: ((request: string, spaces: number) => Promise<Exchanged | null>) | undefined
  readonly signal?: AbortSignal
}

/** The node submits up to 5 MiB of blobs at once, in base64 and each with its commitment. */
export const requestBytesMax = 7 * 2 ** 20
const headRequest = requestText('header.LocalHead', [])

/** A dropped packet gets no answer, but even a slow DA node accepts a connection at once. */
const usualConnectMs = 4_000
/** A new header is verified before it is stored. */
const behindMax = 3

const anyNamespace = Buffer.concat([Buffer.alloc(19), Buffer.from('evha-probe')]).toString('base64')

/**
 * Round trips to DA before a node starts Raft: two clients with two WebSockets each. A node that polls needs none of them
 * (node.md: DA at a start).
 */
export const daTripsToStart = 4
/** A new leader also asks for DA's head before its first block. */
export const daTripsToLead = daTripsToStart + 1

export const daTrips = (polls: boolean) =>
  polls ? { toStart: 0, toLead: 1 } : { toStart: daTripsToStart, toLead: daTripsToLead }

/** Celestia's refusal of a height below its window (node.md: Celestia). */
export const isPruned = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' && /below Tail|outside sampling window|height is equal to 0/.test(answer.message)

/** DA has not come that far. */
export const isFromFuture = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' && answer.message.includes('from the future')

export const isSyncing = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' && answer.message.includes('syncing in progress')

/** The token is wrong, or lacks the permission for this question. */
export const isDenied = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' &&
  ([401, 403].includes(answer.status) || /permission|unauthori[sz]ed/i.test(answer.message))

/** The DA node has no consensus node, and can only read. */
export const isReadOnly = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' && /without state access|read only/.test(answer.message)

/** The DA node has lost its consensus node. */
export const hasNoConsensus = (answer: Answer<unknown>): boolean =>
  answer.kind === 'refused' && answer.message.includes('code = Unavailable')

export const isUntrusted = (answer: Answer<unknown>): boolean =>
  answer.kind === 'closed' && /certificate\b/.test(answer.why)

/** Why there was no answer, in the same words each time. */
export function wordsOf(answer: Exclude<Answer<unknown>, { readonly kind: 'ok' }>): string {
  if (answer.kind === 'timeout') return 'no answer in time'
  if (answer.kind === 'closed') return isUntrusted(answer) ? answer.why.slice(0, 200) : 'the connection fails'
  if (answer.kind !== 'refused') return 'its answer cannot be read'
  return answer.status === 401 || answer.status === 403
    ? 'it refuses the token'
    : `it refuses: ${answer.message.slice(0, 200)}`
}

/** Host, port, TLS and path of a `da.address`. Throws EvhaError (usage). */
export function daTarget(address: string): UrlTarget {
  const target = urlTarget(address)
  if (target !== undefined) return target
  throw usage(
    `da.address ${JSON.stringify(withoutLogin(address))} is not an address`,
    'write it as http://host:port, in the evnode.yaml of the sequencer',
  )
}

/** A client for DA's JSON-RPC. `open` opens a stream to host and port of `daTarget` (node.md: DA). */
export function daClient(open: Open, options: DaOptions): DaClient {
  const target = daTarget(options.address)
  const { timeoutMs, connectMs = usualConnectMs, authToken: bearer, authorities, signal } = options
  const call = (method: string, params: readonly unknown[], spaces = 0) =>
    jsonRpc(open, target, { timeoutMs, connectMs, bearer, authorities, signal, spaces }, method, params)
  const heightBy = async (method: string) => {
    const answer = await call(method, [])
    return answer.kind === 'ok' ? headIn(answer.value) : answer
  }
  const blobs: DaClient['blobs'] = async (daHeight, namespacesHex) => {
    const namespaces = namespacesHex.map((hex) =>
      Buffer.from(hex.replace(/^0x/, ''), 'hex').toString('base64'),
    )
    const answer = await call('blob.GetAll', [daHeight, namespaces])
    if (answer.kind === 'refused' && answer.message.includes('blob: not found'))
      return { kind: 'ok', value: [] }
    return answer.kind === 'ok' ? blobsIn(answer.value, namespaces) : answer
  }
  return {
    head: async () => {
      const [first, network] = await Promise.all([
        heightBy('header.LocalHead'),
        heightBy('header.NetworkHead'),
      ])
      if (first.kind !== 'ok' || network.kind !== 'ok' || network.value - first.value <= behindMax)
        return first
      // DA may have grown between the two answers. Only a later local head shows that the DA node is behind.
      const local = await heightBy('header.LocalHead')
      if (local.kind !== 'ok' || network.value - local.value <= behindMax) return local
      return {
        kind: 'refused',
        status: 200,
        message: `syncing in progress: at height ${local.value} of ${network.value}`,
      }
    },
    tip: async () => {
      const answer = await call('header.LocalHead', [])
      return answer.kind === 'ok' ? { kind: 'ok', value: tipIn(answer.value) } : answer
    },
    account: async () => {
      const answer = await call('state.AccountAddress', [])
      if (answer.kind !== 'ok') return answer
      return typeof answer.value === 'string'
        ? { kind: 'ok', value: answer.value }
        : { kind: 'garbled', why: 'the account is no text' }
    },
    // Celestia checks the permission first, and refuses an empty list before it makes a transaction.
    maySubmit: async () => {
      const answer = await call('blob.Submit', [[], {}])
      const isAccepted =
        answer.kind === 'ok' || (answer.kind === 'refused' && answer.message.includes('no blobs provided'))
      return isAccepted ? { kind: 'ok', value: true } : answer
    },
    padded: async (bytes) => {
      const [method, spaces] = ['header.LocalHead', Math.max(0, bytes - headRequest.length)]
      const posted = await options.postPadded?.(headRequest, spaces)
      const answer = posted ? resultIn(posted, target, method) : await call(method, [], spaces)
      return answer.kind === 'ok' ? headIn(answer.value) : answer
    },
    takesOverWebSocket: (bytes) =>
      answersOverWebSocket(secured(open, target, authorities), target, headRequest.padStart(bytes), {
        timeoutMs,
        bearer,
      }),
    endsSubscriptions: async () =>
      !target.tls && endsSubscription(open, target, requestText('blob.Subscribe', [anyNamespace])),
    balance: async (account) => {
      const answer = await (account === ''
        ? call('state.Balance', [])
        : call('state.BalanceForAddress', [account]))
      if (answer.kind !== 'ok') return answer
      const amount = isObject(answer.value) ? wholeOf(answer.value['amount'] ?? '?') : undefined
      return amount === undefined
        ? { kind: 'garbled', why: 'the balance has no amount' }
        : { kind: 'ok', value: amount }
    },
    blobs,
    headerBlobs: async (daHeight, namespaceHex) => {
      const answer = await blobs(daHeight, [namespaceHex])
      if (answer.kind !== 'ok') return answer
      return { kind: 'ok', value: answer.value.flatMap((blob) => decodeHeaderBlob(blob) ?? []) }
    },
  }
}

/**
 * The local DA has its height beside a `header` that says 0 (node.md: DA); others have it only inside `header`. Heights
 * may be text.
 */
function headIn(result: unknown): Answer<number> {
  const inside = isObject(result) && isObject(result['header']) ? result['header']['height'] : undefined
  const named = (isObject(result) ? result['height'] : undefined) ?? inside
  const height = named === undefined ? undefined : wholeOf(named)
  if (height === undefined) return { kind: 'garbled', why: 'header.LocalHead names no height' }
  return { kind: 'ok', value: height }
}

function tipIn(result: unknown): DaTip {
  const header = isObject(result) && isObject(result['header']) ? result['header'] : {}
  const timeMs = Date.parse(String(header['time']))
  return { network: String(header['chain_id'] ?? ''), timeMs: timeMs > 0 ? timeMs : null }
}

function blobsIn(result: unknown, namespaces: readonly unknown[]): Answer<readonly Buffer[]> {
  if (result === null) return { kind: 'ok', value: [] }
  if (!Array.isArray(result)) return { kind: 'garbled', why: 'blob.GetAll gave no list' }
  const value = result.flatMap((blob: unknown) =>
    isObject(blob) && namespaces.includes(blob['namespace']) && typeof blob['data'] === 'string'
      ? Buffer.from(blob['data'], 'base64')
      : [],
  )
  return { kind: 'ok', value }
}
