// The lab's stand-in for HAProxy, so that the lab needs only Node.js. It understands evha's configuration and no other.
import { readFileSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect, createServer as createSocket } from 'node:net'
import { basename, dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { exchange } from '../../src/evnode/rpc/exchange.ts'
import { pollMs, waitMaxMs } from '../../src/traffic/proxy-config.ts'
import { eachLine } from '../lines.ts'
import { listening, textBody } from '../standin/rpc/http.ts'
import { readProxyConfig } from './config.ts'
import { Routing } from './routing.ts'

const answerMaxMs = 60_000
const words = process.argv.slice(2)
if (words.includes('-vv')) process.exit(0)
const load = () => new Routing(readProxyConfig(readFileSync(words[words.indexOf('-f') + 1] ?? '', 'utf8')))
let routing = load()
if (!words.includes('-c')) await serve()

async function serve(): Promise<void> {
  process.on('SIGUSR2', () => {
    routing = load()
  })
  const { listen, socket } = routing.config
  const users = createServer(
    (request, response) => void forward(request, response).catch(() => response.destroy()),
  )
  users.keepAliveTimeout = 0
  await listening(users, listen)
  // The path of a socket may have 107 bytes at most.
  process.chdir(dirname(socket))
  rmSync(basename(socket), { force: true })
  createSocket({ allowHalfOpen: true }, (connection) => {
    connection.on('error', () => connection.destroy())
    eachLine(connection, (line) =>
      connection.end(
        line
          .split('; ')
          .map((one) => `${routing.answer(one)}\n`)
          .join(''),
      ),
    )
  }).listen(basename(socket))
  for (;;) await Promise.all([routing.check(), sleep(pollMs)])
}

async function forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const body = await textBody(request)
  const cameMs = Date.now()
  const counting = routing
  const isHeld = routing.target === undefined
  counting.requests += 1
  const answer = await untilAnswered(
    request,
    body,
    () => response.destroyed || Date.now() - cameMs > waitMaxMs,
  )
  counting.requests -= 1
  if (answer === null) counting.count('refused', (now) => now + 1)
  if (isHeld) counting.count('held', (now) => now + 1)
  if (isHeld) counting.count('longest', (now) => Math.max(now, Date.now() - cameMs))
  if (counting.config.forWallets) response.setHeader('content-type', 'application/json')
  response.writeHead(answer?.status ?? 503).end(answer?.body)
}

/** Only a request that no node has received is sent again. */
async function untilAnswered(request: IncomingMessage, body: string, isOver: () => boolean) {
  const { method, url = '/', headers } = request
  for (; !isOver(); await sleep(pollMs)) {
    const counting = routing
    const { target } = counting
    if (target === undefined) continue
    let isConnected = false
    const open = async () =>
      connect(target.application, () => {
        isConnected = true
      })
    counting.underWay(target.name, 1)
    const answer = await exchange(open, {
      method: method === 'POST' ? 'POST' : 'GET',
      path: url,
      headers: { 'content-type': headers['content-type'] ?? 'application/octet-stream' },
      body,
      timeoutMs: answerMaxMs,
    })
    counting.underWay(target.name, -1)
    if (answer.kind === 'answer') return answer
    if (isConnected && !counting.config.forWallets) return null
  }
  return null
}
