import { isIP } from 'node:net'
import { unescape as decoded } from 'node:querystring'
import type { Duplex } from 'node:stream'
import { connect, createSecureContext, type SecureContext } from 'node:tls'
import { withoutAddressKeys } from '../../base/address-keys.ts'
import { withoutBrackets } from '../../base/host-port.ts'
import { Secret } from '../../base/secret.ts'
import { isObject, objectOr } from '../json.ts'
import { type Exchanged, exchange, type Open, withoutEmpty } from './exchange.ts'
import type { Answer } from './rpc.ts'

/** The target of a URL. */
export interface UrlTarget {
  readonly host: string
  readonly port: number
  readonly tls: boolean
  readonly path: string
  /** `user:password`, if the URL names a user. */
  readonly login?: Secret
}

/** The target of an address, with HTTP as the default scheme; undefined when it is no URL. */
export function urlTarget(address: string): UrlTarget | undefined {
  const text = /^[a-z]+:\/\//i.test(address) ? address : `http://${address}`
  if (!URL.canParse(text)) return undefined
  const url = new URL(text)
  const tls = url.protocol === 'https:' || url.protocol === 'wss:'
  const port = url.port === '' ? (tls ? 443 : 80) : Number(url.port)
  const target = {
    host: withoutBrackets(url.hostname),
    port,
    tls,
    path: `${url.pathname}${url.search}`,
  }
  const login = `${url.username}:${url.password}`
  return login === ':' ? target : { ...target, login: new Secret(decoded(login)) }
}

/** A URL without user, password and everything after its host, because hosted nodes have a key there. */
export function withoutLogin(url: string): string {
  // Without a scheme it is host:port, but may still have a login or a path.
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(url)) return (url.split(/[/?]/)[0] ?? '').replace(/^.*@/, '')
  try {
    const { protocol, host } = new URL(url)
    return `${protocol}//${host}`
  } catch {
    return withoutAddressKeys(url)
  }
}

export interface JsonRpcOptions {
  /** For one whole question, with the opening of the stream. */
  readonly timeoutMs: number
  /** For the opening alone. */
  readonly connectMs?: number
  /** Sent as a bearer token in the header. */
  readonly bearer?: Secret | undefined
  readonly bytesMax?: number
  /** So many spaces go before the question. */
  readonly spaces?: number
  /** The authorities to trust in place of this workstation's, as PEM. */
  readonly authorities?: (() => Promise<string | undefined>) | undefined
  readonly signal?: AbortSignal | undefined
}

/** One JSON-RPC 2.0 question. `open` opens a stream to host and port of the target; `null` when there is no result. */
export async function jsonRpc(
  open: Open,
  target: UrlTarget,
  { bearer, authorities, spaces = 0, ...limits }: JsonRpcOptions,
  method: string,
  params: readonly unknown[],
): Promise<Answer<unknown>> {
  const answer = await exchange(secured(open, target, authorities), {
    method: 'POST',
    path: target.path,
    host: `${target.host}:${target.port}`,
    headers: {
      'content-type': 'application/json',
      // As in the node's Go client, a token replaces the URL's login.
      ...(target.login && { authorization: `Basic ${target.login.reveal().toString('base64')}` }),
      ...(bearer && { authorization: `Bearer ${bearer.reveal().toString()}` }),
    },
    body: `${' '.repeat(spaces)}${requestText(method, params)}`,
    ...limits,
  })
  return resultIn(answer, target, method)
}

export const requestText = (method: string, params: readonly unknown[]): string =>
  JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })

export function resultIn(answer: Exchanged, { path, login }: UrlTarget, method: string): Answer<unknown> {
  if (answer.kind !== 'answer') return withoutEmpty(answer)
  const parsed = objectOr(answer.body)
  const error = parsed?.['error']
  // A refusal may repeat a key of the address.
  const keys = `${path} ${decoded(path)} ${login?.reveal() ?? ''}`.match(/[^\s/?&=:]{6,}/g) ?? []
  const said = (text: string) => keys.reduce((left, key) => left.replaceAll(key, '[redacted]'), text)
  const { status, body } = answer
  if (isObject(error)) return { kind: 'refused', status, message: said(String(error['message'])) }
  if (status !== 200) return { kind: 'refused', status, message: said(body).slice(0, 200) }
  if (parsed === undefined) return { kind: 'garbled', why: `${method} was not answered in JSON` }
  return { kind: 'ok', value: parsed['result'] ?? null }
}

/** Opens the stream with TLS where the target has it. */
export const secured =
  (open: Open, { tls, host }: UrlTarget, authorities: JsonRpcOptions['authorities']): Open =>
  async () => {
    const ca = tls ? await authorities?.() : undefined
    return tls ? overTls(await open(), host, ca) : open()
  }

/** Parsing a host's hundreds of certificates takes longer than a question. */
const contexts = new Map<string | undefined, SecureContext>()
const contextsMax = 8

async function overTls(socket: Duplex, host: string, ca: string | undefined): Promise<Duplex> {
  const secureContext = contexts.get(ca) ?? createSecureContext(ca === undefined ? {} : { ca })
  if (contexts.size >= contextsMax) contexts.clear()
  contexts.set(ca, secureContext)
  // The certificate is checked for an IP address as such; only a name is sent along.
  const stream = connect({ socket, host, secureContext, ...(isIP(host) === 0 ? { servername: host } : {}) })
  stream.on('close', () => socket.destroy())
  return stream
}
