import { request } from 'node:http'
import type { Duplex } from 'node:stream'
import { EvhaError } from '../../base/errors.ts'

/** Opens a new byte stream to a listener, through a host's tunnel or a socket. */
export type Open = () => Promise<Duplex>

export interface HttpRequest {
  readonly method: 'GET' | 'POST'
  readonly path: string
  readonly host?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer
  readonly timeoutMs: number
  /** A shorter limit for the opening of the stream. */
  readonly connectMs?: number
  readonly bytesMax?: number
  readonly signal?: AbortSignal | undefined
}

type Limits = Pick<HttpRequest, 'timeoutMs' | 'connectMs' | 'signal'>

/** A failed exchange as a value, because each kind is an expected state of a node. */
export type NoAnswer =
  /** Nothing listens there, or the listener closed the connection. */
  | { readonly kind: 'closed'; readonly why: string }
  /** The connection was accepted and ended without any byte. */
  | { readonly kind: 'empty' }
  /** No complete answer in time. */
  | { readonly kind: 'timeout'; readonly afterMs: number }
  /** Another protocol, or more bytes than the limit. */
  | { readonly kind: 'garbled'; readonly why: string }

/** For protocols in which an empty reply has no meaning of its own, it counts as a broken connection. */
export function withoutEmpty(answer: NoAnswer): Exclude<NoAnswer, { kind: 'empty' }> {
  return answer.kind === 'empty' ? { kind: 'closed', why: 'the connection ended without an answer' } : answer
}

export type Exchanged = { readonly kind: 'answer'; readonly status: number; readonly body: string } | NoAnswer

/** A block may contain megabytes of transactions in base64. */
const answerBytesMax = 32 * 1024 * 1024

/**
 * One HTTP request over a new stream. Rejects only with an error of `open` when the host itself is out of reach, or
 * when the signal aborts.
 */
export async function exchange(open: Open, asked: HttpRequest): Promise<Exchanged> {
  const deadline = Date.now() + asked.timeoutMs
  const stream = await opened(open, asked)
  if (!('stream' in stream)) return stream
  try {
    return await answered(
      stream.stream,
      { ...asked, timeoutMs: Math.max(1, deadline - Date.now()) },
      asked.timeoutMs,
    )
  } finally {
    stream.stream.destroy()
  }
}

export async function opened(open: Open, asked: Limits): Promise<{ stream: Duplex } | NoAnswer> {
  asked.signal?.throwIfAborted()
  let late = false
  const opening = open().then((stream) => {
    // Errors may come before the request listens, and after its end.
    stream.on('error', () => {})
    if (late) stream.destroy()
    return { stream }
  })
  const patience = waiting({
    ...asked,
    timeoutMs: Math.min(asked.timeoutMs, asked.connectMs ?? asked.timeoutMs),
  })
  try {
    return await Promise.race([opening, patience.over])
  } catch (thrown) {
    if (asked.signal?.aborted === true) throw thrown
    return closedBy(thrown)
  } finally {
    late = true
    opening.catch(() => {})
    patience.stop()
  }
}

/** An unreachable host stays an error; a refused port is a value. */
function closedBy(thrown: unknown): NoAnswer {
  if (
    thrown instanceof EvhaError &&
    ['unreachable', 'refused', 'hostKey', 'interrupted'].includes(thrown.kind)
  ) {
    throw thrown
  }
  return { kind: 'closed', why: thrown instanceof Error ? thrown.message : String(thrown) }
}

/** Resolves when the time is up, and rejects when the signal aborts. */
function waiting(asked: Limits, shownMs = asked.timeoutMs): { over: Promise<NoAnswer>; stop: () => void } {
  let stop = () => {}
  const over = new Promise<NoAnswer>((resolve, reject) => {
    const timer = setTimeout(() => resolve({ kind: 'timeout', afterMs: shownMs }), asked.timeoutMs)
    const aborted = () => reject(asked.signal?.reason)
    asked.signal?.addEventListener('abort', aborted, { once: true })
    stop = () => {
      clearTimeout(timer)
      asked.signal?.removeEventListener('abort', aborted)
    }
  })
  over.catch(() => {})
  return { over, stop }
}

async function answered(stream: Duplex, asked: HttpRequest, shownMs: number): Promise<Exchanged> {
  const patience = waiting(asked, shownMs)
  try {
    return await Promise.race([conversation(stream, asked), patience.over])
  } finally {
    patience.stop()
  }
}

function conversation(stream: Duplex, asked: HttpRequest): Promise<Exchanged> {
  const bytesMax = asked.bytesMax ?? answerBytesMax
  return new Promise((resolve) => {
    const sent = request({
      createConnection: () => stream,
      method: asked.method,
      path: asked.path,
      headers: {
        host: asked.host ?? 'localhost',
        connection: 'close',
        ...(asked.body === undefined ? {} : { 'content-length': String(Buffer.byteLength(asked.body)) }),
        ...asked.headers,
      },
    })
    sent.on('error', (error: NodeJS.ErrnoException) => resolve(brokenBy(error)))
    sent.on('response', (response) => {
      const chunks: Buffer[] = []
      let bytes = 0
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length
        chunks.push(chunk)
        if (bytes > bytesMax) {
          resolve({ kind: 'garbled', why: `the answer has more than ${bytesMax} bytes` })
          sent.destroy()
        }
      })
      response.on('end', () =>
        resolve({
          kind: 'answer',
          status: response.statusCode ?? 0,
          body: Buffer.concat(chunks).toString('utf8'),
        }),
      )
      response.on('error', () =>
        resolve({ kind: 'closed', why: 'the connection ended in the middle of an answer' }),
      )
    })
    sent.end(asked.body)
  })
}

function brokenBy(error: NodeJS.ErrnoException): NoAnswer {
  // Node.js reports "the stream ended before an answer" as ECONNRESET without a system call.
  if (error.code === 'ECONNRESET' && error.syscall === undefined) return { kind: 'empty' }
  if (error.code?.startsWith('HPE_') === true) return { kind: 'garbled', why: error.message }
  return { kind: 'closed', why: error.message }
}
