import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { postAll, type Reply, replyReader } from '../../src/evnode/rpc/pipelined.ts'

test.each([
  'HTTP/1.1 404 Not Found\r\nContent-Length: 5\r\n\r\nblöc',
  'HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nbl\r\n3\r\nöc\r\n0\r\n\r\n',
])('a reply is read only when its last byte is there, and ends before the next one: %#', (text) => {
  const bytes = Buffer.from(text)
  const replies: Reply[] = []
  const feed = replyReader((reply) => void replies.push(reply))
  for (const byte of bytes) {
    expect(replies).toEqual([])
    expect(feed(Buffer.of(byte))).toBe(true)
  }
  feed(Buffer.from(text + text))
  expect(replies).toEqual(Array(3).fill({ status: 404, body: 'blöc' }))
})

test.each([
  'SSH-2.0-OpenSSH\r\n',
  'HTTP/1.1 200 OK\r\nContent-Length: -40\r\n\r\nx',
  'HTTP/1.1 200 OK\r\nContent-Length: many\r\n\r\nx',
])('%j ends the stream, and is no reply', (text) => {
  expect(replyReader(() => expect.fail('a reply'))(Buffer.from(text))).toBe(false)
})

test('the replies keep their order, and a server that falls silent shortens the list', async () => {
  const server = createServer((request, response) =>
    request.on('data', (body: Buffer) => {
      if (String(body) !== 'silent') response.end(`got ${body}`)
    }),
  )
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  onTestFinished(() => void server.close().closeAllConnections())
  const post = (timeoutMs: number, ...bodies: string[]) =>
    postAll(
      connect((server.address() as AddressInfo).port, '127.0.0.1'),
      { path: '/', bodies, timeoutMs },
      ({ body }) => body,
    )
  expect(await post(60_000, 'a', 'b', 'c')).toEqual(['got a', 'got b', 'got c'])
  expect(await post(1_000, 'silent', 'b')).toEqual([])
})
