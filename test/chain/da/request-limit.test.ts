// The padded read with real curl, sockets and TLS, against the ways in which a proxy refuses a large request.
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { Secret } from '../../../src/base/secret.ts'
import { type Limit, limitOf, pollsBehind, type RequestLimit } from '../../../src/chain/da/request-limit.ts'
import type { DaContext } from '../../../src/chain/da/route.ts'
import { requestBytesMax } from '../../../src/evnode/da.ts'
import { realWorld } from '../../../src/run/world.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { listening } from '../../evnode/guard/fake-da.ts'
import { nodeIn, scratch } from '../../host/locally.ts'
import { outputOf } from '../../output-of.ts'
import { recording } from '../../remote/recording.ts'

interface Route {
  readonly postMax?: number
  readonly refuses?: RequestListener
  /** The largest message; 0 without WebSockets. */
  readonly messageMax?: number
  readonly tls?: boolean
  readonly lacksCurl?: boolean
  readonly login?: string
  readonly known?: RequestLimit
}

const head = '{"result":{"height":7}}'
const status =
  (code: number, body = ''): RequestListener =>
  (_, response) =>
    void response.writeHead(code).end(body)

/** `tunnelled` counts the bytes that came from the workstation. */
async function measured({ postMax = Infinity, refuses = status(413), messageMax = 1e8, ...route }: Route) {
  const dir = scratch()
  const [key, cert] = [join(dir, 'key.pem'), join(dir, 'cert.pem')]
  const isAllowed = ({ url, headers }: Parameters<RequestListener>[0]) =>
    url === '/k3y?a=[1]' && headers.authorization === 'Bearer t0ken'
  const posted: number[] = []
  const serve: RequestListener = (request, response) => {
    const bytes = Number(request.headers['content-length'])
    posted.push(bytes)
    if (!isAllowed(request) || request.method !== 'POST') status(400)(request, response)
    else if (bytes > postMax) refuses(request, response)
    else
      json(request).then(
        () => response.end(head),
        () => undefined,
      )
  }
  const selfSigned = 'req -x509 -newkey ed25519 -nodes -subj /CN=da -addext subjectAltName=IP:127.0.0.1'
  if (route.tls)
    execFileSync('openssl', [...selfSigned.split(' '), '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const server = route.tls
    ? createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, serve)
    : createServer(serve)
  if (messageMax > 0)
    new WebSocketServer({ server, maxPayload: messageMax }).on('connection', (client, request) =>
      client.on('error', () => undefined).on('message', () => client.send(isAllowed(request) ? head : '{}')),
    )
  const port = await listening(server)
  // The leader of the command's process group stands for the node.
  writeFileSync(join(dir, 'systemctl'), `#!/bin/sh\necho MainPID=$(cut -d ' ' -f 5 /proc/self/stat)`, {
    mode: 0o755,
  })
  if (route.lacksCurl) writeFileSync(join(dir, 'curl'), '#!/bin/sh\nexit 127', { mode: 0o755 })
  const sockets: ReturnType<typeof connect>[] = []
  const host: Host = {
    spec: nodeIn(dir),
    remote: {
      ...recording('node-1'),
      tunnel: async () => sockets[sockets.push(connect(port, '127.0.0.1')) - 1] ?? expect.fail(),
      run: async ({ argv: [program, ...words], stdin }) => {
        expect(words.join(' ')).not.toMatch(/k3y|t0ken/)
        const env = {
          PATH: `${dir}:${process.env['PATH']}`,
          SSL_CERT_FILE: cert,
          SSL_CERT_DIR: join(dir, 'none'),
        }
        const child = spawn(program, words, { env, detached: true })
        child.stdin.on('error', () => undefined).end(stdin instanceof Secret ? stdin.reveal() : stdin)
        const { code, ...output } = await outputOf(child)
        return { kind: 'finished', exitCode: code, durationMs: 0, truncated: false, ...output }
      },
    },
  }
  const context: Partial<DaContext> = { now: Date.now, da: realWorld.da }
  const daAddress = `http${route.tls ? 's' : ''}://${route.login ?? 'poll'}@127.0.0.1:${port}/k3y?a=[1]`
  const given = { daAddress, daAuthToken: new Secret('t0ken'), daSigningAddresses: [], daTimeoutMs: 60_000 }
  const limit = await limitOf(context as DaContext, host, given, route.known)
  return { limit, posted, tunnelled: sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0) }
}

test.each([false, true])(
  'a route without a limit takes one request, which the host makes; TLS: %s',
  async (tls) => {
    expect(await measured({ tls })).toEqual({ limit: 'none', posted: [requestBytesMax], tunnelled: 0 })
  },
)

const nginx = { bytes: 1_179_648, says: 'takes a POST of 1.0 MiB, but none of 1.1 MiB', webSocket: true }
const postMax = 2 ** 20

test.each<[string, Route, Partial<RequestLimit>]>([
  ['413', { postMax }, nginx],
  ['413 behind TLS', { postMax, tls: true }, nginx],
  ['413, asked of a host without curl', { postMax, lacksCurl: true }, nginx],
  [
    'a closed connection',
    { postMax: 2e6, refuses: ({ socket }) => void socket.destroy() },
    { bytes: 2 ** 21 },
  ],
  ['502', { postMax: 5e6, refuses: status(502) }, { says: 'takes a POST of 4.8 MiB, but none of 4.9 MiB' }],
  ['a page with status 200', { postMax: 1e5, refuses: status(200, '<html>') }, { bytes: 2 ** 17 }],
  ['no WebSockets', { postMax, messageMax: 0 }, { webSocket: false }],
  ['WebSockets with the same limit', { postMax, messageMax: postMax }, { webSocket: null }],
  ["the operator's own login", { postMax, login: 'me:pw' }, { webSocket: false }],
])('a limit is named: %s', async (_, route, limit) => {
  expect((await measured(route)).limit).toMatchObject(limit)
})

test.each<[string, Route]>([
  ['a limit of the rate', { postMax, refuses: status(429) }],
  ['a DA node that refuses everything', { postMax: 0, refuses: status(503) }],
])('%s is no limit of the size', async (_, route) => {
  expect((await measured(route)).limit).toBeNull()
})

test('a known limit is confirmed with one refused request, and forgotten once it is raised', async () => {
  const again = await measured({ postMax, known: nginx })
  expect(again).toMatchObject({ limit: nginx, posted: [nginx.bytes, expect.any(Number)] })
  expect(again.tunnelled).toBeLessThan(1_000)
  expect((await measured({ known: nginx })).limit).toBe('none')
})

test('a route that is too slow counts as a limit', async () => {
  const da: Partial<ReturnType<DaContext['da']>> = {
    padded: async (bytes) => (bytes === 0 ? { kind: 'ok', value: 7 } : { kind: 'timeout', afterMs: 0 }),
    takesOverWebSocket: async () => true,
  }
  const route = {
    daAddress: 'http://poll@da',
    daAuthToken: undefined,
    daSigningAddresses: [],
    daTimeoutMs: 0,
  }
  expect(await limitOf({ da: () => da } as unknown as DaContext, {} as Host, route)).toMatchObject({
    says: expect.stringMatching(/^takes no POST of 7.0 MiB within 25/),
  })
})

test.each<[Limit, boolean, boolean]>([
  ['none', false, true],
  [null, false, false],
  [null, true, true],
  [nginx, true, false],
  [{ ...nginx, webSocket: null }, true, true],
  [{ ...nginx, webSocket: null }, false, false],
  [{ ...nginx, webSocket: false }, false, false],
])('behind %j, a member (polls: %s) is to poll: %s', (limit, present, polls) => {
  expect(pollsBehind(limit, present)).toBe(polls)
})
