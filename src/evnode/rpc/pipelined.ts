// Many questions over one stream, without a wait between them. Node.js's own client cannot do that, and a tunnel for
// each block costs two round trips.
import type { Duplex } from 'node:stream'

export interface Reply {
  readonly status: number
  readonly body: string
}

/** A block may contain megabytes of transactions in base64. */
const replyBytesMax = 32 * 1024 * 1024

/** The first reply in these bytes, and its length; undefined while it is incomplete. */
export function replyIn(bytes: Buffer): (Reply & { readonly length: number }) | undefined {
  const headEnd = bytes.indexOf('\r\n\r\n')
  if (headEnd === -1) return undefined
  const head = bytes.toString('latin1', 0, headEnd)
  const status = Number(/^HTTP\/1\.\d (\d{3})/.exec(head)?.[1] ?? 0)
  let at = headEnd + 4
  if (!/^transfer-encoding: *chunked/im.test(head)) {
    const length = at + Number(/^content-length: *(\d+)/im.exec(head)?.[1] ?? 0)
    return length > bytes.length ? undefined : { status, body: bytes.toString('utf8', at, length), length }
  }
  const chunks: Buffer[] = []
  for (;;) {
    const lineEnd = bytes.indexOf('\r\n', at)
    const size = lineEnd === -1 ? Number.NaN : Number.parseInt(bytes.toString('latin1', at, lineEnd), 16)
    at = lineEnd + 2 + size + 2
    if (!(size >= 0 && at <= bytes.length)) return undefined
    if (size === 0) return { status, body: Buffer.concat(chunks).toString('utf8'), length: at }
    chunks.push(bytes.subarray(lineEnd + 2, at - 2))
  }
}

/**
 * Posts JSON bodies to one path, and returns what `read` makes of each reply. The list is shorter when the stream ends,
 * or is silent for `timeoutMs`. It closes the stream.
 */
export function postAll<T>(
  stream: Duplex,
  {
    path,
    bodies,
    timeoutMs,
  }: { readonly path: string; readonly bodies: readonly string[]; readonly timeoutMs: number },
  read: (reply: Reply) => T,
): Promise<T[]> {
  const answers: T[] = []
  let unread: Buffer = Buffer.alloc(0)
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer)
      stream.destroy()
      resolve(answers)
    }
    const timer = setTimeout(end, timeoutMs)
    stream.on('error', end).on('end', end).on('close', end)
    stream.on('data', (bytes: Buffer) => {
      timer.refresh()
      unread = Buffer.concat([unread, bytes])
      for (let reply = replyIn(unread); reply !== undefined; reply = replyIn(unread)) {
        unread = unread.subarray(reply.length)
        answers.push(read(reply))
      }
      if (answers.length >= bodies.length || unread.length > replyBytesMax) end()
    })
    const request = (body: string) =>
      `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
    stream.write(bodies.map(request).join(''))
  })
}
