import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Secret } from '../../../base/secret.ts'
import { daTarget } from '../../../evnode/da.ts'
import { objectOr } from '../../../evnode/json.ts'
import { exchange } from '../../../evnode/rpc/exchange.ts'

/** A blob for DA. */
export interface DaBlob {
  /** Base64 of 29 bytes. */
  readonly namespace: string
  /** Base64. */
  readonly data: string
}

const requestTimeoutMs = 5_000

/** Writes blobs and returns their DA height. Rejects when DA refuses or does not answer. */
export async function submitBlobs(
  address: string,
  blobs: readonly DaBlob[],
  signal: AbortSignal,
  token?: Secret,
): Promise<number> {
  const { host, port, path } = daTarget(address)
  const params = [blobs.map((blob) => ({ ...blob, share_version: 0 })), {}]
  const answer = await exchange(() => opened(host, port), {
    method: 'POST',
    path,
    host: `${host}:${port}`,
    headers: {
      'content-type': 'application/json',
      ...(token === undefined ? {} : { authorization: `Bearer ${token.reveal().toString()}` }),
    },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'blob.Submit', params }),
    timeoutMs: requestTimeoutMs,
    signal,
  })
  if (answer.kind !== 'answer') throw new Error('why' in answer ? answer.why : answer.kind)
  const said = objectOr(answer.body)
  const height = said?.['result']
  if (typeof height !== 'number')
    throw new Error(JSON.stringify(said?.['error'] ?? `status ${answer.status}`))
  return height
}

/** A TCP connection after it has opened. */
export function opened(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, host, () => resolve(socket))
    socket.once('error', reject)
  })
}
