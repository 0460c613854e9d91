// Many questions over one stream, without a wait between them. Node.js's own client cannot do that, and a tunnel for
// each block costs two round trips.

import type { Duplex } from 'node:stream'
import { HTTPParser } from 'http-parser-js'

export interface Reply {
  readonly status: number
  readonly body: string
}

/** A block may contain megabytes of transactions in base64. */
const replyBytesMax = 32 * 1024 * 1024

/** Gives `take` each complete reply. The returned function takes the next bytes; it is false once they are no HTTP, or too many. */
export function replyReader(take: (reply: Reply) => void): (bytes: Buffer) => boolean {
  const parser = new HTTPParser(HTTPParser.RESPONSE)
  const [chunks, complete]: [Buffer[], Reply[]] = [[], []]
  let [status, size] = [0, 0]
  parser[HTTPParser.kOnHeadersComplete] = ({ statusCode }) => {
    status = statusCode
  }
  parser[HTTPParser.kOnBody] = (chunk, _start, length) => {
    // The parser would go backwards with a negative length.
    if (!(length >= 0)) throw new RangeError('no length')
    chunks.push(chunk)
  }
  parser[HTTPParser.kOnMessageComplete] = () => {
    complete.push({ status, body: Buffer.concat(chunks.splice(0)).toString() })
    size = 0
  }
  return (bytes) => {
    size += bytes.length
    try {
      return typeof parser.execute(bytes) === 'number' && size <= replyBytesMax
    } catch {
      return false
    } finally {
      for (const reply of complete.splice(0)) take(reply)
    }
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
  const feed = replyReader((reply) => void answers.push(read(reply)))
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
      if (!feed(bytes) || answers.length >= bodies.length) end()
    })
    const request = (body: string) =>
      `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
    stream.write(bodies.map(request).join(''))
  })
}
