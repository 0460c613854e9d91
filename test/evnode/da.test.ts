import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { Secret } from '../../src/base/secret.ts'
import { daClient, daTarget } from '../../src/evnode/da.ts'
import { urlTarget } from '../../src/evnode/rpc/json-rpc.ts'
import { endsSubscription } from '../../src/evnode/rpc/web-socket.ts'
import { freePort } from '../free-ports.ts'
import { fixture } from './fixture.ts'
import { dial, http, player } from './player.ts'

const options = { address: 'http://10.77.0.6:7980', timeoutMs: 20_000 }
const namespace = '00000000000000000000000000000000000000e075c121e8704e418f8f'
const saying = async (body: string) => {
  const { open, requests } = await player((socket) => socket.end(http(200, body)))
  return { da: daClient(open, options), open, requests }
}

test('headers at a DA height, without the data of blocks', async () => {
  const { da, requests } = await saying(fixture('da/GetAll-8.json'))
  const answer = await da.headerBlobs(8, namespace)
  expect(answer.kind === 'ok' && answer.value.map((blob) => blob.header.height)).toEqual([1, 2, 3, 4, 5])
  expect(answer.kind === 'ok' && answer.value.every((blob) => blob.validSignature)).toBe(true)
  const [head, body = ''] = (requests[0] ?? '').split('\r\n\r\n')
  expect(head).toContain('POST / HTTP/1.1')
  expect(JSON.parse(body)).toEqual({
    jsonrpc: '2.0',
    id: 1,
    method: 'blob.GetAll',
    params: [8, [['AAAAAAAAAAAAAAAAAAAAAAAAAOB1wSHocE5Bj48='][0]]],
  })
  const onlyData = await saying(fixture('da/GetAll-9.json'))
  expect(await onlyData.da.headerBlobs(9, namespace)).toEqual({ kind: 'ok', value: [] })
})

test('the height of DA is returned with the header, whatever the height of that header', async () => {
  const { da } = await saying(fixture('da/LocalHead.json'))
  expect(await da.head()).toEqual({ kind: 'ok', value: 65 })
})

test('blobs of another namespace are ignored', async () => {
  const { da } = await saying(fixture('da/GetAll-8.json'))
  expect(await da.headerBlobs(8, `${namespace.slice(0, -2)}00`)).toEqual({ kind: 'ok', value: [] })
})

test('an empty DA height is not an error, but another error is', async () => {
  const empty = await saying('{"jsonrpc":"2.0","id":1,"error":{"code":1,"message":"blob: not found"}}')
  expect(await empty.da.headerBlobs(3, namespace)).toEqual({ kind: 'ok', value: [] })
  const future = await saying(
    '{"jsonrpc":"2.0","id":1,"error":{"code":1,"message":"height from the future"}}',
  )
  expect(await future.da.headerBlobs(3, namespace)).toMatchObject({
    kind: 'refused',
    message: 'height from the future',
  })
})

test.each([
  ['{"jsonrpc":"2.0","id":1,"result":{"height":12}}', 12],
  ['{"jsonrpc":"2.0","id":1,"result":{"header":{"height":"4711"}}}', 4711],
])('the head of DA: %s', async (body, height) => {
  const { da } = await saying(body)
  expect(await da.head()).toEqual({ kind: 'ok', value: height })
})

test('a head without a height is invalid', async () => {
  for (const body of ['{"result":{}}', '{"result":7}', 'OK']) {
    expect((await (await saying(body)).da.head()).kind).toBe('garbled')
  }
})

test('a closed DA is a value', async () => {
  const port = await freePort()
  expect((await daClient(() => dial(port), options).head()).kind).toBe('closed')
})

test('a token is sent as a bearer token', async () => {
  const { open, requests } = await saying('{"result":{"height":1}}')
  await daClient(open, { ...options, authToken: new Secret('token-1') }).head()
  expect(requests[0]).toContain('authorization: Bearer token-1\r\n')
})

test.each([
  ['http://10.77.0.6:7980', { host: '10.77.0.6', port: 7980, tls: false, path: '/' }],
  ['10.77.0.6:7980', { host: '10.77.0.6', port: 7980, tls: false, path: '/' }],
  ['https://da.example/rpc?x=1', { host: 'da.example', port: 443, tls: true, path: '/rpc?x=1' }],
  ['http://[::1]:26658', { host: '::1', port: 26658, tls: false, path: '/' }],
])('%s leads to a listener', (address, target) => {
  expect(daTarget(address)).toEqual(target)
})

test('an invalid address is refused as usage', () => {
  expect(() => daTarget('http://:x')).toThrow(/is not an address/)
})

test.each([
  ['has grown between two answers is at its head', 17, { kind: 'ok', value: 17 }],
  ['stays behind its network still syncs', 11, { message: 'syncing in progress: at height 11 of 16' }],
])('a DA node that %s', async (_name, later, answer) => {
  const local = [10, later]
  const { open } = await player((socket, request) =>
    socket.end(http(200, `{"result":{"height":${request.includes('NetworkHead') ? 16 : local.shift()}}}`)),
  )
  expect(await daClient(open, options).head()).toMatchObject(answer)
})

test.each([true, false])(
  'a DA that ends a subscription at once is told from one that keeps it: %s',
  async (ends) => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    onTestFinished(() => server.close())
    server.on('connection', (client) =>
      client.once('message', () => {
        client.send('{"jsonrpc":"2.0","result":1,"id":1}')
        if (ends) client.send('{"jsonrpc":"2.0","method":"xrpc.ch.close","params":[1]}')
      }),
    )
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const da = daClient(async () => connect(port, '127.0.0.1'), {
      address: `127.0.0.1:${port}`,
      timeoutMs: 5_000,
    })
    expect(await da.endsSubscriptions()).toBe(ends)
  },
)

test('a DA without WebSockets ends no subscription, because the node polls it', async () => {
  expect(await (await saying('{}')).da.endsSubscriptions()).toBe(false)
})

test('a failed tunnel says nothing of a subscription', async () => {
  const target = urlTarget('http://127.0.0.1:1') ?? expect.fail()
  expect(await endsSubscription(() => Promise.reject(new Error('no tunnel')), target, '{}')).toBeNull()
})
