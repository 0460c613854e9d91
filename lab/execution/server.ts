import { once } from 'node:events'
import { openSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { createServer as createSocketServer } from 'node:net'
import { basename, dirname } from 'node:path'
import { createInterface } from 'node:readline'
import { isObject } from '../../src/evnode/json.ts'
import { textBody } from '../standin/rpc/http.ts'
import { type Methods, RpcError } from './methods.ts'

/** JSON-RPC over HTTP. `refusal` returns why a request gets status 401, before its body is read. */
export function rpcServer(
  methods: Methods,
  refusal: (request: IncomingMessage) => string | undefined = () => undefined,
): Server {
  const server = createServer(async (request, response) => {
    try {
      const text = await textBody(request)
      const why = refusal(request)
      if (why !== undefined) {
        response.writeHead(401, { 'content-type': 'text/plain; charset=utf-8' }).end(`${why}\n`)
        return
      }
      // ev-reth refuses any other type.
      if (!/^application\/json/i.test(request.headers['content-type'] ?? '')) {
        response
          .writeHead(415, { 'content-type': 'text/plain' })
          .end('the content type must be application/json\n')
        return
      }
      const answer = await answerTo(methods, text)
      response.writeHead(200, { 'content-type': 'application/json' }).end(answer)
    } catch {
      response.writeHead(400).end()
    }
  })
  // The client closes idle connections: if the server did, a request on a busy machine could be sent into a closed one.
  server.keepAliveTimeout = 0
  return server
}

/** JSON-RPC on a unix socket, a line for each request. */
export async function serveSocket(methods: Methods, path: string): Promise<void> {
  const server = createSocketServer({ allowHalfOpen: true }, (socket) => {
    const answers: Promise<unknown>[] = []
    const lines = createInterface({ input: socket }).on('error', () => socket.destroy())
    lines.on('line', (line) =>
      answers.push(
        answerTo(methods, line).then(
          (answer) => socket.write(`${answer}\n`),
          () => socket.destroy(),
        ),
      ),
    )
    socket
      .on('error', () => socket.destroy())
      .on('end', () => void Promise.all(answers).then(() => socket.end()))
  })
  rmSync(path, { force: true })
  // A socket's path has at most 107 bytes, and a lab's directory may be longer.
  await once(server.listen(`/proc/self/fd/${openSync(dirname(path), 'r')}/${basename(path)}`), 'listening')
}

async function answerTo(methods: Methods, text: string): Promise<string> {
  const asked: unknown = JSON.parse(text)
  return JSON.stringify(
    Array.isArray(asked)
      ? await Promise.all(asked.map((one) => answerOf(methods, one)))
      : await answerOf(methods, asked),
  )
}

async function answerOf(methods: Methods, asked: unknown): Promise<unknown> {
  const { id = null, method = '', params = [] } = isObject(asked) ? asked : {}
  const name = String(method)
  try {
    const known = Object.hasOwn(methods, name) ? methods[name] : undefined
    if (known === undefined) throw new RpcError(-32601, `the method ${name} does not exist/is not available`)
    return { jsonrpc: '2.0', id, result: (await known(Array.isArray(params) ? params : [])) ?? null }
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : String(thrown)
    return { jsonrpc: '2.0', id, error: { code: thrown instanceof RpcError ? thrown.code : -32000, message } }
  }
}
