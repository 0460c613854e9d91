import { createWriteStream, existsSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { type WebSocket, WebSocketServer } from 'ws'
import { Secret } from '../../src/base/secret.ts'
import { tokenEndsMs } from '../../src/evnode/celestia.ts'
import { objectOr } from '../../src/evnode/json.ts'
import { textBody } from '../standin/rpc/http.ts'
import { Ledger, Refusal } from './ledger.ts'
import { call, type DaManner, type Permission, refuseUnpermitted, type Served } from './methods.ts'

export interface DaOptions {
  readonly host: string
  readonly port: number
  readonly blockTimeMs: number
  /** One line for each submission. */
  readonly logFile: string
  /**
   * While this file exists, every request must have one of its tokens. A line is `TOKEN [read|write] [PATH]`. A token
   * with a path is valid only there, so each path stands for a DA node of its own.
   */
  readonly tokenFile?: string
}

export interface Da extends DaManner {
  /** The newest height. */
  readonly head: () => number
  readonly port: number
  close(): Promise<void>
}

const requestBytesMax = 64 * 1024 * 1024

/** A stand-in for DA: JSON-RPC over HTTP and WebSocket, with a block each blockTimeMs (node.md: DA, Celestia). */
export async function startDa({ host, port, blockTimeMs, logFile, tokenFile }: DaOptions): Promise<Da> {
  const log = createWriteStream(logFile, { flags: 'a', mode: 0o600 })
  const note = (text: string) => log.write(`${new Date().toISOString()} ${text}\n`)
  const ledger = new Ledger()
  const manner: DaManner = {
    silent: false,
    delayMs: 0,
    window: 0,
    tail: 0,
    behind: 0,
    balance: 1e12,
    network: '',
    frozenMs: 0,
  }
  const served = { ledger, manner, note }
  const ticking = setInterval(() => ledger.makeBlock(), blockTimeMs)
  const later = (send: () => void) => {
    if (manner.silent) return
    if (manner.delayMs === 0) send()
    else setTimeout(send, manner.delayMs).unref()
  }

  const server = createServer((request, response) => {
    const answer = async (text: string) => {
      if (manner.silent) return
      const permission = permissionOf(request, tokenFile)
      const body =
        permission === null
          ? ''
          : await answerTo(text, permission, (method, params) => call(served, method, params))
      later(() =>
        response.writeHead(permission === null ? 401 : 200, { 'content-type': 'application/json' }).end(body),
      )
    }
    textBody(request, requestBytesMax)
      .then(answer)
      .catch(() => response.destroy())
  })
  const sockets = new WebSocketServer({ noServer: true, maxPayload: requestBytesMax })
  server.on('upgrade', (request, socket, rest) => {
    const permission = permissionOf(request, tokenFile)
    socket.on('error', () => socket.destroy()).on('end', () => socket.destroy())
    later(() => {
      if (permission === null) socket.end('HTTP/1.1 401 Unauthorized\r\n\r\n')
      else sockets.handleUpgrade(request, socket, rest, (client) => serve(client, served, permission, later))
    })
  })
  // The client closes idle connections: if the server did, a request on a busy machine could be sent into a closed one.
  server.keepAliveTimeout = 0
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, host, resolve)
  })
  const address = server.address()
  const bound = typeof address === 'object' && address !== null ? address.port : port
  note(`stand-in for DA on ${host}:${bound}`)
  return Object.assign(manner, {
    head: () => ledger.head,
    port: bound,
    close: async () => {
      clearInterval(ticking)
      for (const client of sockets.clients) client.terminate()
      server.close().closeAllConnections()
      await new Promise<void>((resolve) => log.end(resolve))
    },
  })
}

/** One WebSocket. A subscription is a channel of go-jsonrpc: its number is the result, and each block a notification. */
function serve(
  client: WebSocket,
  served: Served,
  permission: Permission,
  later: (send: () => void) => void,
): void {
  const { ledger, manner } = served
  const send = (text: string) => later(() => client.send(text))
  const ends: (() => void)[] = []
  const subscribe = (namespace: unknown) => {
    const channel = ends.length + 1
    const notify = (height: number) => {
      const params = [channel, { blobs: ledger.blobsAt(height, [namespace]), height }]
      send(JSON.stringify({ jsonrpc: '2.0', method: 'xrpc.ch.val', params }))
    }
    return ends.push(ledger.listen(notify))
  }
  client.on('error', () => client.terminate())
  client.on('close', () => {
    for (const end of ends) end()
  })
  client.on('message', (data) => {
    const text = String(data)
    if (manner.silent || text.includes('"xrpc.cancel"')) return
    answerTo(text, permission, (method, params) =>
      method === 'blob.Subscribe' ? subscribe(params[0]) : call(served, method, params),
    ).then(send, () => client.terminate())
  })
}

/** As in Celestia's node: a token must be right (null when it is not), and without one nothing is permitted. */
function permissionOf(
  { headers: { authorization }, url }: IncomingMessage,
  file: string | undefined,
): Permission | null {
  if (file === undefined || !existsSync(file)) return 'write'
  if (authorization === undefined) return 'none'
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  const found = lines
    .map((line) => line.split(' '))
    .find(([token, , path = url]) => authorization === `Bearer ${token}` && path === url)
  const endsMs = tokenEndsMs(new Secret(found?.[0] ?? '')) ?? Number.POSITIVE_INFINITY
  return found === undefined || endsMs < Date.now() ? null : found[1] === 'read' ? 'read' : 'write'
}

async function answerTo(
  text: string,
  permission: Permission,
  result: (method: string, params: readonly unknown[]) => unknown,
): Promise<string> {
  const request = objectOr(text)
  const answer = (rest: object) => JSON.stringify({ id: request?.['id'] ?? null, jsonrpc: '2.0', ...rest })
  try {
    if (request === undefined) throw new SyntaxError()
    const method = String(request['method'])
    refuseUnpermitted(method, permission)
    return answer({ result: await result(method, Array.isArray(request['params']) ? request['params'] : []) })
  } catch (thrown) {
    return answer({
      error:
        thrown instanceof Refusal
          ? { code: 1, message: thrown.message }
          : { code: -32700, message: 'parse error' },
    })
  }
}
