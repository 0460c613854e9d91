import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { DaRoute } from '../../../src/evnode/config/da-route.ts'
import { type DaClient, daClient, daTarget, daTripsToStart } from '../../../src/evnode/da.ts'
import { exchange } from '../../../src/evnode/rpc/exchange.ts'
import { jsonRpc } from '../../../src/evnode/rpc/json-rpc.ts'
import type { Answer } from '../../../src/evnode/rpc/rpc.ts'
import { NodeFailure } from '../failure.ts'
import type { Node } from './node.ts'

/** A blob for DA. */
export interface DaBlob {
  /** Base64 of 29 bytes. */
  readonly namespace: string
  /** Base64. */
  readonly data: string
}

export type Route = Omit<DaRoute, 'daSigningAddresses'>

/** The limit of a WebSocket's handshake. */
export const handshakeMs = 45_000

export function callDa(
  route: Route,
  method: string,
  params: readonly unknown[],
  signal: AbortSignal,
): Promise<Answer<unknown>> {
  const target = daTarget(route.daAddress)
  const options = { timeoutMs: route.daTimeoutMs, bearer: route.daAuthToken, signal }
  return jsonRpc(() => opened(target.host, target.port), target, options, method, params)
}

export function daOf(
  { daAddress: address, daAuthToken, daTimeoutMs: timeoutMs }: Route,
  signal: AbortSignal,
): DaClient {
  const { host, port } = daTarget(address)
  return daClient(() => opened(host, port), {
    address,
    timeoutMs,
    signal,
    ...(daAuthToken === undefined ? {} : { authToken: daAuthToken }),
  })
}

/** Writes blobs and returns their DA height. Rejects when DA refuses or does not answer. */
export async function submitBlobs(
  route: Route,
  blobs: readonly DaBlob[],
  signal: AbortSignal,
): Promise<number> {
  const answer = await callDa(
    route,
    'blob.Submit',
    [blobs.map((blob) => ({ ...blob, share_version: 0 })), {}],
    signal,
  )
  if (answer.kind !== 'ok') throw new Error(errorOf(answer))
  return Number(answer.value)
}

export const errorOf = (answer: Exclude<Answer<unknown>, { kind: 'ok' }>): string =>
  answer.kind === 'refused'
    ? answer.message || `status ${answer.status}`
    : answer.kind === 'timeout'
      ? 'timeout'
      : answer.why

export const fallsBack = 'DA websocket connection failed, falling back to DA polling'

/** Go's WebSocket library refuses a URL with a user name before it dials. */
export const mustPoll = (daAddress: string) => daTarget(daAddress).login !== undefined

/**
 * Takes as long as the node's WebSockets to DA, with a plain request for each. A client whose first one fails tries no
 * second (node.md: DA at a start).
 */
export async function dialDa({ settings, environment, log }: Node, signal: AbortSignal): Promise<void> {
  const { daAddress, aggregator } = settings.config
  if (daAddress !== '' && mustPoll(daAddress)) {
    const asWebSocket = daAddress.replace(/^http/, 'ws')
    const error = `failed to connect to blob namespace: cannot dial address ${asWebSocket} for malformed ws or wss URL: malformed ws or wss URL`
    log.warn(fallsBack, { error })
    // The node falls back to the address as it is written.
    if (asWebSocket === daAddress) throw new NodeFailure(`failed to create blob client: ${error}`)
    return
  }
  if (environment.privateNetwork || !aggregator) return
  const { host, port, path } = daTarget(daAddress)
  for (let trip = 0; trip < daTripsToStart && !signal.aborted; trip += 1) {
    const asked = { method: 'GET', path, timeoutMs: handshakeMs / environment.speed, signal } as const
    const answer = await exchange(() => opened(host, port), asked).catch(() => null)
    if (answer?.kind !== 'answer') trip += 1
  }
}

/** A TCP connection after it has opened. */
export function opened(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, host, () => resolve(socket))
    socket.once('error', reject)
  })
}
